package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/** Describes how a step has changed the VMAs that the specification predicts. */
final class VmaChanges {
    private VmaChanges() {}

    static List<String> between(Memory before, Memory after) {
        List<String> changed = new ArrayList<>();
        for (int mm = 0; mm < Memory.PROCESSES; mm++) {
            if (before.isAlive(mm) && !after.isAlive(mm)) {
                changed.add(Arg.MM.text(mm) + " has ended");
            } else if (!vmas(after, mm).equals(vmas(before, mm))) {
                changed.add("VMAs of " + Arg.MM.text(mm) + ": " + String.join("; ", vmas(after, mm)));
            }
        }
        return changed;
    }

    /** {@link Memory} keeps a {@link Vma} for each single page, so this merges neighbours that belong together. */
    private static List<String> vmas(Memory memory, int mm) {
        if (!memory.isAlive(mm)) {
            return List.of();
        }
        List<String> vmas = new ArrayList<>();
        int first = 0;
        for (int end = 1; end <= memory.pages(); end++) {
            Vma vma = memory.vma(mm, first);
            Vma expectedAtEnd =
                    new Vma(vma.backing(), vma.pagesFurtherOn(end - first).offset(), vma.flags());
            boolean vmaEndsHere = end == memory.pages() || !memory.vma(mm, end).equals(expectedAtEnd);
            if (vmaEndsHere) {
                if (vma.mapped()) {
                    int last = end - 1;
                    String range = last > first ? first + "-" + last : String.valueOf(first);
                    vmas.add(range + " " + attributes(vma));
                }
                first = end;
            }
        }
        return vmas.isEmpty() ? List.of("none") : vmas;
    }

    private static String attributes(Vma vma) {
        StringJoiner text = new StringJoiner(" ");
        text.add((vma.has(Vma.Flag.READ) ? "r" : "-") + (vma.has(Vma.Flag.WRITE) ? "w" : "-"));
        text.add(Output.lowerCaseName(vma.backing()));
        if (vma.fileBacked()) {
            text.add("off=" + vma.offset());
        }
        for (Vma.Flag flag : Vma.Flag.values()) {
            if (vma.has(flag) && flag != Vma.Flag.READ && flag != Vma.Flag.WRITE) {
                text.add(Output.lowerCaseName(flag));
            }
        }
        return text.toString();
    }
}
