package dev.pagetwin.checker.linux.debug;

import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The functions that one call enters, on a kernel and on its base. Equal stacks are merged and counted. */
final class CallTree {
    /** The root of what does not run in the call's own context. That depends on timing, so it is never the first difference. */
    static final String ELSEWHERE = "[other threads and interrupts]";

    private final String name;
    private final List<CallTree> callees = new ArrayList<>();
    private int tested;
    private int base;

    /** Where a function goes that only the base enters: after those that the base has entered so far. */
    private int next;

    private CallTree(String name) {
        this.name = name;
    }

    /** Each stack has its outermost function first. Without a base, give the same stacks twice. */
    static CallTree of(List<List<String>> tested, List<List<String>> base) {
        CallTree root = new CallTree("");
        tested.forEach(stack -> root.at(stack, false).tested++);
        base.forEach(stack -> root.at(stack, true).base++);
        root.callees.sort(Comparator.comparing(callee -> callee.name.equals(ELSEWHERE)));
        return root;
    }

    private CallTree at(List<String> stack, boolean onBase) {
        if (stack.isEmpty()) {
            return this;
        }
        int index = callees.stream().map(callee -> callee.name).toList().indexOf(stack.get(0));
        if (index < 0) {
            index = onBase ? next : callees.size();
            callees.add(index, new CallTree(stack.get(0)));
        }
        next = onBase ? Math.max(next, index + 1) : 0;
        return callees.get(index).at(stack.subList(1, stack.size()), onBase);
    }

    /** One for each function below this one, with the marks of a diff in its first column. */
    List<String> lines(String indent) {
        List<String> lines = new ArrayList<>();
        for (CallTree callee : callees) {
            lines.add(callee.line(indent));
            lines.addAll(callee.lines(indent + "  "));
        }
        return lines;
    }

    private String line(String indent) {
        int count = Math.max(tested, base);
        String text = indent + name + (count > 1 ? " x" + count : "");
        if (tested == base) {
            return " " + text;
        }
        return base == 0
                ? "+" + text
                : tested == 0 ? "-" + text : "!" + indent + name + " x" + tested + ", base x" + base;
    }

    /** Each outermost difference in words, in the order of {@link #lines}. */
    Stream<String> differences() {
        return callees.stream()
                .filter(callee -> !callee.name.equals(ELSEWHERE))
                .flatMap(callee -> callee.tested == callee.base
                        ? callee.differences()
                        : Stream.of((name.isEmpty() ? "it enters " : name + "() calls ") + callee.difference()));
    }

    private String difference() {
        String counts = Phrases.count(tested, "time") + ", and " + base + " on the base";
        return name + "() " + (base == 0 ? "only with the patch" : tested == 0 ? "only on the base" : counts);
    }
}
