package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.SyscallOracle;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Predicts what each memory access of a test program may observe, and returns the predictions as checks for a
 * {@link CReproducer}. This is needed for a program that was translated from a counterexample of the Java model. Such a
 * program has never run on a kernel, so there are no recorded values to compare with.
 *
 * <p>The predictions come from a {@link SyscallOracle}, which follows the calls and tracks the VMAs and the possible
 * contents of each page. The program has no race, userfaultfd or injected failure, so its VMAs alone decide which
 * accesses fault.
 *
 * <p>If a page has several possible contents, each granule (the 16 bytes that share a tag) is checked on its own. That
 * may miss a page that wrongly mixes two contents, but never raises a false alarm.
 */
final class Expectations {
    /** The value "no fault", as the list of values of a check. */
    private static final List<Long> NO_FAULT = List.of((long) Observation.Fault.NONE.ordinal());

    /** Consecutive pages or granules with the same value, which can share one check. */
    private record Run<T>(ReproducerCheck.Span span, T value) {}

    private Expectations() {}

    static List<ReproducerCheck> of(Program program) {
        List<ReproducerCheck> checks = new ArrayList<>();
        SyscallOracle oracle = SyscallOracle.initial(program.setup());
        for (int callNumber = 1; callNumber <= program.calls().size(); callNumber++) {
            Call call = program.calls().get(callNumber - 1);
            Memory memory = oracle.memory();
            int accessedPages = call.type().isMemoryAccess() ? call.len() : 0;
            List<Observation.Fault> faults = IntStream.range(0, accessedPages)
                    .mapToObj(page -> predictFault(memory, call, page))
                    .toList();
            checks.addAll(faultChecks(callNumber, call, faults));
            if (call.type().readsMapped(Content.Field.DATA)) {
                checks.addAll(readChecks(memory, callNumber, call, Content.Field.DATA));
            }
            if (call.type().readsMapped(Content.Field.TAG)) {
                checks.addAll(readChecks(memory, callNumber, call, Content.Field.TAG));
            }
            // The oracle would take the values that a read has seen as the page's true content. There are no such
            // values here, so reads are not passed to the oracle.
            if (!isRead(call)) {
                oracle = advance(oracle, call, faults);
            }
        }
        return checks;
    }

    /** Returns the checks that each page of a call faults, or does not, as predicted. */
    private static List<ReproducerCheck> faultChecks(int callNumber, Call call, List<Observation.Fault> faults) {
        List<ReproducerCheck> checks = new ArrayList<>();
        // The check is "the fault is NONE" or "the fault is not NONE". The kind of fault is left open.
        for (Run<Observation.Fault> pages : splitIntoRuns(/* from= */ 0, faults.size(), faults::get)) {
            ReproducerCheck.Rule rule = pages.value() == Observation.Fault.NONE
                    ? ReproducerCheck.Rule.ONE_OF
                    : ReproducerCheck.Rule.NONE_OF;
            ReproducerCheck.Span granule = ReproducerCheck.Span.of(call.get(Arg.GRANULE));
            checks.add(new ReproducerCheck(
                    callNumber, ReproducerCheck.ObservedField.FAULT, pages.span, granule, rule, NO_FAULT));
        }
        return checks;
    }

    private static boolean isRead(Call call) {
        return call.type().readsMapped(Content.Field.DATA) || call.type().readsMapped(Content.Field.TAG);
    }

    /** Predicts whether an access faults on one of its pages. A ptrace write needs only a readable VMA. */
    private static Observation.Fault predictFault(Memory memory, Call call, int page) {
        Vma.Flag access = isRead(call) || call.type() == CallType.PTRACE_POKE ? Vma.Flag.READ : Vma.Flag.WRITE;
        // An access without an address, such as a read of a file, cannot fault.
        boolean isAllowed = !call.type().takes(Arg.VA)
                || memory.vma(call.mm(), call.va() + page).permits(access);
        return isAllowed ? Observation.Fault.NONE : Observation.Fault.SIGSEGV;
    }

    /** Tells the oracle that a call has succeeded with the predicted faults. The call has read nothing. */
    private static SyscallOracle advance(SyscallOracle oracle, Call call, List<Observation.Fault> faults) {
        List<Observation.Access> pages = faults.stream()
                .map(fault -> new Observation.Access(fault, Content.ZERO))
                .toList();
        try {
            return oracle.after(new Step(call), List.of(new Observation(/* result= */ 0, pages)));
        } catch (Violation e) {
            throw new IllegalArgumentException("cannot predict " + call, e);
        }
    }

    /**
     * Returns the checks of the data or tags that a call reads. The pages are split into runs with the same possible
     * contents. Within such a run, the granules are split into runs with the same allowed values. Each of these gets a
     * check, such as "in pages 0 to 3, granules 1 to 255 have tag 0 or 5".
     */
    private static List<ReproducerCheck> readChecks(Memory memory, int callNumber, Call call, Content.Field field) {
        ReproducerCheck.ObservedField observed =
                field == Content.Field.TAG ? ReproducerCheck.ObservedField.TAG : ReproducerCheck.ObservedField.DATA;
        // A call reads either the one granule that it names, or whole pages.
        int granuleCount = call.type().takes(Arg.GRANULE) ? 1 : Content.GRANULES;
        IntFunction<Set<Content>> contentsOfPage = page -> visibleContents(memory, call, page, field);
        List<ReproducerCheck> checks = new ArrayList<>();
        for (Run<Set<Content>> pages : splitIntoRuns(/* from= */ 0, call.len(), contentsOfPage)) {
            IntFunction<List<Long>> valuesOfGranule = granule -> pages.value().stream()
                    .map(content -> (long) content.get(field, granule))
                    .distinct()
                    .sorted()
                    .toList();
            for (Run<List<Long>> granules : splitIntoRuns(call.get(Arg.GRANULE), granuleCount, valuesOfGranule)) {
                List<Long> allowed = granules.value();
                checks.add(new ReproducerCheck(
                        callNumber, observed, pages.span, granules.span, ReproducerCheck.Rule.ONE_OF, allowed));
            }
        }
        return checks;
    }

    /** The contents that a read may find in one of its pages. Tags read as 0 in a VMA without MTE. */
    private static Set<Content> visibleContents(Memory memory, Call call, int page, Content.Field field) {
        int va = call.va() + page;
        if (field == Content.Field.TAG && !memory.vma(call.mm(), va).has(Vma.Flag.MTE)) {
            return Set.of(Content.ZERO);
        }
        return memory.possibleContents(call.mm(), va);
    }

    /** Splits a range of indices into the longest runs with equal values. */
    private static <T extends Object> List<Run<T>> splitIntoRuns(int from, int count, IntFunction<T> valueAt) {
        List<Run<T>> runs = new ArrayList<>();
        int next = from;
        while (next < from + count) {
            int first = next++;
            T value = valueAt.apply(first);
            while (next < from + count && value.equals(valueAt.apply(next))) {
                next++;
            }
            runs.add(new Run<>(new ReproducerCheck.Span(first, next - 1), value));
        }
        return runs;
    }
}
