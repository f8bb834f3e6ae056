package dev.pagetwin.impl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.mm.PteCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.assertj.core.api.AbstractLongAssert;
import org.assertj.core.presentation.StandardRepresentation;

/** Assertions on packed results and states, which fail in words. */
public final class InWords {
    /** These tests stop Maven before it gets to the properties, which say far more. */
    private static final String ADVICE = "for a short counterexample, run checker/pagetwin check";

    private static final int MOST_LINES = 21;

    private static final StandardRepresentation RESULT = new StandardRepresentation() {
        @Override
        public String toStringOf(Object value) {
            if (value instanceof Long code) {
                return (ResultCode.isValue(code) ? "the value " : "") + ResultCode.text(code);
            }
            return super.toStringOf(value);
        }
    };

    private InWords() {}

    /** An assertion on a {@link ResultCode}. */
    public static AbstractLongAssert<?> assertThatResult(long code) {
        return assertThat(code).as(ADVICE).withRepresentation(RESULT);
    }

    /** Asserts that a kernel is in exactly the state of a snapshot, which a kernel of the same kind has taken. */
    public static void assertInState(Kernel kernel, Snapshot expected) {
        assertInState(kernel, expected, ADVICE);
    }

    /** As {@link #assertInState(Kernel, Snapshot)}, with a description of the case. */
    public static void assertInState(Kernel kernel, Snapshot expected, String description) {
        Snapshot actual = kernel.snapshot();
        if (actual.equals(expected)) {
            return;
        }
        List<String> found = describe(kernel);
        kernel.restore(expected);
        List<String> wanted = describe(kernel);
        kernel.restore(actual);
        List<String> lines = new ArrayList<>(List.of("the states differ; " + description));
        for (int i = 0; i < found.size(); i++) {
            if (!found.get(i).equals(wanted.get(i))) {
                lines.addAll(List.of("  expected " + wanted.get(i), "  but was  " + found.get(i)));
            }
        }
        if (lines.size() > MOST_LINES) {
            lines.subList(MOST_LINES, lines.size()).clear();
            lines.add("  ...");
        } else if (lines.size() == 1) {
            lines.add("  in no PTE, page or slot, but in a VMA, a call in progress, a counter or the tag store");
        }
        throw new AssertionError(String.join("\n", lines));
    }

    /** A line for each PTE, page frame and swap slot. */
    private static List<String> describe(Kernel kernel) {
        KernelView view = kernel.view();
        Geometry size = view.geometry();
        List<String> lines = new ArrayList<>();
        for (int mm = 0; mm < size.mms(); mm++) {
            for (int va = 0; va < size.vas(); va++) {
                String pte = view.alive(mm) ? pte(view.rawPte(mm, va)) : "no process";
                lines.add("PTE " + (char) ('A' + mm) + " v" + va + ": " + pte);
            }
        }
        IntStream.range(0, size.frames()).forEach(pfn -> lines.add("page p" + pfn + ": " + page(view, pfn)));
        for (int slot = 0; slot < size.slots(); slot++) {
            lines.add("slot s" + slot + ": " + view.slotState(slot) + ", swap count " + view.swapCount(slot) + ", data "
                    + view.slotData(slot));
        }
        return lines;
    }

    private static String pte(long pte) {
        if (!PteCodec.isPresent(pte)) {
            return pte == PteCodec.NONE ? "none" : "not present, 0x" + Long.toHexString(pte);
        }
        return "p" + PteCodec.pfn(pte) + " " + PteCodec.prot(pte) + (PteCodec.isDirty(pte) ? " dirty" : "")
                + (PteCodec.isTagged(pte) ? " tagged" : "") + ", 0x" + Long.toHexString(pte);
    }

    private static String page(KernelView view, int pfn) {
        int[] tags = IntStream.range(0, Math.min(16, view.geometry().granules()))
                .map(granule -> view.tagMemory(pfn, granule))
                .toArray();
        String memory = "tag memory " + Arrays.toString(tags);
        if (view.isFree(pfn)) {
            return "free, " + memory;
        }
        return "data " + view.data(pfn) + ", " + view.tagState(pfn) + ", " + memory + ", refcount " + view.refcount(pfn)
                + ", mapcount " + view.mapcount(pfn) + (view.dirty(pfn) ? ", dirty" : "");
    }
}
