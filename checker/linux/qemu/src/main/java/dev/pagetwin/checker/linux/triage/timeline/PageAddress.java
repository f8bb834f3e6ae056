package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import java.util.List;
import java.util.StringJoiner;

record PageAddress(int mm, int va) implements Comparable<PageAddress> {
    /** A pseudo-page for the leaked swap slots. It sorts last. */
    static final PageAddress LEAKED_SLOTS = new PageAddress(Memory.PROCESSES, 0);

    Call call(CallType type) {
        return Call.of(type).with(Arg.MM, mm).with(Arg.VA, va);
    }

    /** Names ascending pages of one process, such as {@code mm=A va=0-3,8}. */
    static String text(List<PageAddress> pages) {
        PageAddress first = pages.get(0);
        if (first.equals(LEAKED_SLOTS)) {
            return "slots without a PTE";
        }
        return "mm=" + Arg.MM.text(first.mm) + " va="
                + ranges(pages.stream().map(PageAddress::va).toList());
    }

    static String ranges(List<Integer> numbers) {
        StringJoiner text = new StringJoiner(",");
        int start = 0;
        for (int end = 1; end <= numbers.size(); end++) {
            int last = numbers.get(end - 1);
            if (end == numbers.size() || numbers.get(end) != last + 1) {
                text.add(numbers.get(start) + (end - start > 1 ? "-" + last : ""));
                start = end;
            }
        }
        return text.toString();
    }

    @Override
    public int compareTo(PageAddress other) {
        return mm == other.mm ? Integer.compare(va, other.va) : Integer.compare(mm, other.mm);
    }
}
