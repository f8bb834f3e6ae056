package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Makes the calls and settings of a failing program simpler. An <i>injection</i> is the argument fail-nth. */
final class CallSimplifier {
    /** Resetting one of these in a single call would change that call's meaning, not simplify it. */
    private static final Set<Arg> WHERE_AND_WHEN = Set.of(Arg.DELAY, Arg.VA, Arg.TO, Arg.CHILD);

    private final ShrinkingCase current;

    CallSimplifier(ShrinkingCase current) {
        this.current = current;
    }

    void removeAllRacesAndInjections() {
        tryOnSetupAndAllCalls(CallSimplifier::withoutRaceAndInjection);
    }

    /**
     * Races and injections make a failure depend on timing, which hinders later edits, and the calls of a race cannot
     * be dropped one at a time.
     */
    void removeNeedlessRacesAndInjections() {
        removeRacesAndInjections(0, current.program().calls().size());
    }

    private void removeRacesAndInjections(int from, int to) {
        List<Call> calls = new ArrayList<>(current.program().calls());
        if (to > calls.size()) {
            // The program has become shorter meanwhile.
            return;
        }
        calls.subList(from, to).replaceAll(CallSimplifier::withoutRaceAndInjection);
        boolean hadNone = calls.equals(current.program().calls());
        if (hadNone || current.tryProgram(new Program(current.program().setup(), calls))) {
            return;
        }
        if (to - from > 1) {
            int middle = (from + to) / 2;
            removeRacesAndInjections(from, middle);
            removeRacesAndInjections(middle, to);
        }
    }

    private static Call withoutRaceAndInjection(Call call) {
        return reset(reset(call, Arg.RACE), Arg.FAIL_NTH);
    }

    void simplifyCalls() {
        // Reclaim goes first: many settings and mappings matter only because they affect which pages it chooses.
        replaceReclaimByPageout();
        resetArguments();
        enableMteAtMmap();
        simplifyEachCall();
        trimAddressSpace();
    }

    /** The effect of an {@code MADV_PAGEOUT} of all pages is predictable. */
    private void replaceReclaimByPageout() {
        int allPages = current.program().setup().get(Arg.PAGES);
        tryOnSetupAndAllCalls(
                call -> isReclaim(call) ? call.withType(CallType.PAGEOUT).with(Arg.LEN, allPages) : call);
    }

    private static boolean isReclaim(Call call) {
        return CallTable.row(call.type()).simpler() == CallType.RECLAIM;
    }

    /** The number of pages is left to {@link #trimAddressSpace}, and a delay is reset only with its race or signal. */
    private void resetArguments() {
        for (Arg arg : Arg.values()) {
            if (arg != Arg.PAGES && arg != Arg.DELAY && current.program().uses(arg)) {
                tryOnSetupAndAllCalls(call -> reset(call, arg));
            }
        }
    }

    /** An mprotect that only turned MTE on then becomes needless. */
    private void enableMteAtMmap() {
        boolean usesMte = current.program().uses(Arg.MTE);
        tryOnSetupAndAllCalls(call -> switch (call.type()) {
            case MMAP -> call.with(Arg.MTE, usesMte);
            case MPROTECT -> call.with(Arg.MTE, false);
            default -> call;
        });
    }

    private void simplifyEachCall() {
        for (int i = current.program().calls().size() - 1; i >= 0; i--) {
            boolean hasShrunk = true;
            while (hasShrunk && i < current.program().calls().size()) {
                hasShrunk = trySimplerVariants(i);
            }
        }
    }

    private boolean trySimplerVariants(int index) {
        for (Call variant : simplerVariants(current.program().calls().get(index))) {
            if (current.tryProgram(current.program().with(index, _ -> variant))) {
                return true;
            }
        }
        return false;
    }

    private static List<Call> simplerVariants(Call call) {
        List<Call> calls = new ArrayList<>();
        for (Arg arg : call.type().args()) {
            boolean differsFromDefault = call.has(arg);
            if (differsFromDefault && !WHERE_AND_WHEN.contains(arg)) {
                calls.add(reset(call, arg));
            }
        }
        // The halves of an odd range share the middle page: pages 0 to 4 give pages 0 to 2, and pages 2 to 4.
        int droppedPages = call.len() / 2;
        Call lowerHalf = call.with(Arg.LEN, call.len() - droppedPages);
        Call upperHalf = lowerHalf.with(Arg.VA, call.va() + droppedPages);
        // The value of RACE is the number of following calls that run in a second thread.
        Call withOneRacingCall = call.with(Arg.RACE, Math.min(1, call.get(Arg.RACE)));
        Call ofSimplerType = call.withType(CallTable.row(call.type()).simpler());
        calls.addAll(List.of(lowerHalf, upperHalf, withOneRacingCall, ofSimplerType));
        return calls;
    }

    private void trimAddressSpace() {
        int pages = current.program().calls().stream()
                .mapToInt(Call::pagesNeeded)
                .max()
                .orElse(1);
        // Only the setup changes: with() has no effect on a call that does not take the argument.
        tryOnSetupAndAllCalls(call -> call.with(Arg.PAGES, pages));
    }

    /** One needless setting can make a short C reproducer impossible, so these few runs ignore the usual budget. */
    void resetSettings() {
        List<Arg> settings =
                CallType.SETUP.args().stream().filter(arg -> arg != Arg.PAGES).toList();
        tryWithDefaults(settings);
        settings.forEach(setting -> tryWithDefaults(List.of(setting)));
    }

    private void tryWithDefaults(List<Arg> settings) {
        if (current.shouldGiveUp()) {
            return;
        }
        List<Program> earlier = current.earlierPrograms().stream()
                .map(original -> withDefaults(settings, original))
                .toList();
        current.tryProgramsIgnoringBudget(earlier, withDefaults(settings, current.program()));
    }

    /** Drops the calls that the specification no longer defines with the new settings. */
    private static Program withDefaults(List<Arg> settings, Program original) {
        Call setup = original.setup();
        for (Arg setting : settings) {
            setup = setup.with(setting, setting.min()); // the default of a setting is its minimum
        }
        return setup.equals(original.setup()) ? original : new Program(setup, original.calls()).withoutUndefinedCalls();
    }

    /** Nonzero data and tags become 1 and not their default, since a stored 0 could not be told from a lost value. */
    private static Call reset(Call call, Arg arg) {
        boolean isStoredValue = arg == Arg.DATA || arg == Arg.TAG;
        Call simpler = call.with(arg, isStoredValue ? Math.min(1, call.get(arg)) : arg.min());
        boolean needsDelay = simpler.has(Arg.RACE) || simpler.has(Arg.KILL);
        return needsDelay ? simpler : simpler.with(Arg.DELAY, 0);
    }

    private void tryOnSetupAndAllCalls(UnaryOperator<Call> change) {
        Call setup = change.apply(current.program().setup());
        List<Call> calls = current.program().calls().stream().map(change).toList();
        current.tryProgram(new Program(setup, calls));
    }
}
