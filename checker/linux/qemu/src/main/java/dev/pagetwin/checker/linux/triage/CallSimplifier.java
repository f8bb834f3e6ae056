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

/**
 * Makes the calls and settings of a failing test program simpler, for the {@link Shrinker}. For example, a racing call
 * on eight pages may become an ordinary call on one page. Dropping calls is the job of {@link CallDropper}.
 *
 * <p>The {@link ShrinkingCase} holds the current failing program. To <i>try</i> an edit is to run the edited program.
 * If that still fails, it becomes the current program.
 *
 * <p>A program is a list of calls, which are system calls and memory accesses. Its settings are the arguments of one
 * more {@link Call}, the <i>setup</i>. To <i>reset</i> an argument is to give it its simplest value. An
 * <i>injection</i> is the argument fail-nth, which makes the n-th allocation of a call fail.
 */
final class CallSimplifier {
    /**
     * The arguments that say where or when a call acts: its delay, its first page, the page to which it moves memory,
     * and the child that it forks. Resetting one in a single call would change that call's meaning, not simplify it.
     */
    private static final Set<Arg> WHERE_AND_WHEN = Set.of(Arg.DELAY, Arg.VA, Arg.TO, Arg.CHILD);

    private final ShrinkingCase current;

    CallSimplifier(ShrinkingCase current) {
        this.current = current;
    }

    /** Tries a single edit that removes every race and injection. If the failure needs any of them, all stay. */
    void removeAllRacesAndInjections() {
        tryOnSetupAndAllCalls(CallSimplifier::withoutRaceAndInjection);
    }

    /**
     * Finds by bisection the races and injections that the failure does not need, and removes them. Both make a failure
     * depend on timing, which hinders later edits. Also, the calls of a race cannot be dropped one at a time.
     */
    void removeNeedlessRacesAndInjections() {
        removeRacesAndInjections(0, current.program().calls().size());
    }

    /**
     * Removes the races and injections from the calls with an index in {@code [from, to)}. If the program then passes,
     * each half of the range is tried separately.
     */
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

    /** Tries the edits that replace a call's type or arguments by simpler ones. */
    void simplifyCalls() {
        // Replace reclaim first. Many settings and mappings matter only because they affect which pages reclaim
        // chooses. Once reclaim is gone, the later edits can remove them.
        replaceReclaimByPageout();
        resetArguments();
        enableMteAtMmap();
        simplifyEachCall();
        trimAddressSpace();
    }

    /** Replaces each kind of reclaim by an {@code MADV_PAGEOUT} of all pages, whose effect is predictable. */
    private void replaceReclaimByPageout() {
        int allPages = current.program().setup().get(Arg.PAGES);
        tryOnSetupAndAllCalls(
                call -> isReclaim(call) ? call.withType(CallType.PAGEOUT).with(Arg.LEN, allPages) : call);
    }

    /** The {@link CallTable} gives each type a simpler type. For each kind of reclaim, that is {@code RECLAIM}. */
    private static boolean isReclaim(Call call) {
        return CallTable.row(call.type()).simpler() == CallType.RECLAIM;
    }

    /**
     * Resets one argument at a time, in all calls together. The number of pages is left to {@link #trimAddressSpace},
     * and a delay is reset only together with its race or signal.
     */
    private void resetArguments() {
        for (Arg arg : Arg.values()) {
            if (arg != Arg.PAGES && arg != Arg.DELAY && current.program().uses(arg)) {
                tryOnSetupAndAllCalls(call -> reset(call, arg));
            }
        }
    }

    /**
     * Moves {@code PROT_MTE} from the mprotects to the mmaps. An mprotect that only turned MTE on then becomes
     * needless.
     */
    private void enableMteAtMmap() {
        boolean usesMte = current.program().uses(Arg.MTE);
        tryOnSetupAndAllCalls(call -> switch (call.type()) {
            case MMAP -> call.with(Arg.MTE, usesMte);
            case MPROTECT -> call.with(Arg.MTE, false);
            default -> call;
        });
    }

    /**
     * Replaces each call by a simpler variant, from the last call backwards, for as long as some variant still fails.
     */
    private void simplifyEachCall() {
        for (int i = current.program().calls().size() - 1; i >= 0; i--) {
            boolean hasShrunk = true;
            while (hasShrunk && i < current.program().calls().size()) {
                hasShrunk = trySimplerVariants(i);
            }
        }
    }

    /** Tries the simpler variants of one call until one is adopted. Returns whether one was. */
    private boolean trySimplerVariants(int index) {
        for (Call variant : simplerVariants(current.program().calls().get(index))) {
            if (current.tryProgram(current.program().with(index, _ -> variant))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the simpler forms of a call. In each form, either one argument is reset, or the range of pages is halved,
     * or the race is cut down to two calls, or the call gets a simpler type.
     */
    private static List<Call> simplerVariants(Call call) {
        List<Call> calls = new ArrayList<>();
        for (Arg arg : call.type().args()) {
            // has() tests the value of the argument, not whether the call takes it.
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

    /** Reduces the setup's number of pages to what the calls use. */
    private void trimAddressSpace() {
        int pages = current.program().calls().stream()
                .mapToInt(Call::pagesNeeded)
                .max()
                .orElse(1);
        // Only the setup changes: with() has no effect on a call that does not take the argument.
        tryOnSetupAndAllCalls(call -> call.with(Arg.PAGES, pages));
    }

    /**
     * Resets the settings, first all together and then one by one. If the failure needs other programs to run earlier
     * in the same boot, their settings are reset too.
     *
     * <p>One needless setting can make a short C reproducer impossible, so these few runs ignore the usual budget. They
     * are skipped only if shrinking is interrupted, or if a failure that looks known has spent its own small budget.
     */
    void resetSettings() {
        List<Arg> settings =
                CallType.SETUP.args().stream().filter(arg -> arg != Arg.PAGES).toList();
        tryWithDefaults(settings);
        settings.forEach(setting -> tryWithDefaults(List.of(setting)));
    }

    /** Tries the failing program and the earlier programs, all with these settings at their defaults. */
    private void tryWithDefaults(List<Arg> settings) {
        if (current.shouldGiveUp()) {
            return;
        }
        List<Program> earlier = current.earlierPrograms().stream()
                .map(original -> withDefaults(settings, original))
                .toList();
        current.tryProgramsIgnoringBudget(earlier, withDefaults(settings, current.program()));
    }

    /**
     * Returns a program with these settings at their defaults. If the specification no longer defines what a call does
     * with the new settings, that call is dropped.
     */
    private static Program withDefaults(List<Arg> settings, Program original) {
        Call setup = original.setup();
        for (Arg setting : settings) {
            setup = setup.with(setting, setting.min()); // the default of a setting is its minimum
        }
        return setup.equals(original.setup()) ? original : new Program(setup, original.calls()).withoutUndefinedCalls();
    }

    /**
     * Sets an argument to its simplest value, which is normally its default, the minimum. But nonzero data and tags
     * become 1, since a stored 0 could not be told from a lost value.
     *
     * <p>A call's delay says when its race starts or its SIGKILL arrives. If the call now has neither, its delay is
     * reset too.
     */
    private static Call reset(Call call, Arg arg) {
        boolean isStoredValue = arg == Arg.DATA || arg == Arg.TAG;
        Call simpler = call.with(arg, isStoredValue ? Math.min(1, call.get(arg)) : arg.min());
        boolean needsDelay = simpler.has(Arg.RACE) || simpler.has(Arg.KILL);
        return needsDelay ? simpler : simpler.with(Arg.DELAY, 0);
    }

    /** Tries the failing program with a change applied to its setup and to each call. */
    private void tryOnSetupAndAllCalls(UnaryOperator<Call> change) {
        Call setup = change.apply(current.program().setup());
        List<Call> calls = current.program().calls().stream().map(change).toList();
        current.tryProgram(new Program(setup, calls));
    }
}
