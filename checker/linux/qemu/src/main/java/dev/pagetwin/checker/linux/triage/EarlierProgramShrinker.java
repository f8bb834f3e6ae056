package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/**
 * Shrinks the test programs that run before a failing program in the same boot. A failure may need such earlier
 * programs: for example, one program damages a swap device, and the next program crashes on it.
 *
 * <p>This class makes edits for the {@link Shrinker}. Each edit goes to {@link ShrinkingCase#tryPrograms}, which runs
 * the edited programs. If they still fail, it keeps the edit and returns true.
 */
final class EarlierProgramShrinker {
    /** The smallest failing programs so far. Each successful edit replaces them. */
    private final ShrinkingCase current;

    EarlierProgramShrinker(ShrinkingCase current) {
        this.current = current;
    }

    /** Tries to drop all earlier programs at once. If that does not work, tries to drop them one by one. */
    void dropWholePrograms() {
        tryEachAsFailingProgram();
        if (current.earlierPrograms().isEmpty()) {
            return;
        }
        boolean droppedAll = current.tryPrograms(/* editedEarlier= */ List.of(), current.program());
        if (droppedAll) {
            return;
        }
        for (int i = current.earlierPrograms().size() - 1; i >= 0; i--) {
            Program earlier = current.earlierPrograms().get(i);
            if (current.failure().includesCrashOrBreach() && tryAloneWithSwapoff(earlier)) {
                return;
            }
            List<Program> others = new ArrayList<>(current.earlierPrograms());
            others.remove(i);
            current.tryPrograms(others, current.program());
        }
    }

    /**
     * Tries each earlier program as the failing program, without the programs after it. This is done only if the
     * failure belongs to no particular call. Such a failure, for example a leak, may come from any of the programs.
     */
    private void tryEachAsFailingProgram() {
        for (int i = 0;
                !current.hasFailingCall() && i < current.earlierPrograms().size();
                i++) {
            List<Program> earlier = current.earlierPrograms();
            current.tryPrograms(earlier.subList(0, i), earlier.get(i));
        }
    }

    /**
     * Tries an earlier program as the only program, with a swapoff at its end. The program may have damaged the swap
     * device, in which case the kernel crashes only at the next swapoff.
     */
    private boolean tryAloneWithSwapoff(Program earlier) {
        // A program's setup is a call that holds its settings. The swapoff copies them, to name the same swap device.
        Call swapoff = earlier.setup().withType(CallType.SWAPOFF);
        List<Call> calls = new ArrayList<>(earlier.calls());
        calls.add(swapoff);
        return current.tryPrograms(/* editedEarlier= */ List.of(), new Program(earlier.setup(), calls));
    }

    /** Drops the needless steps of each earlier program. A step is one call, or several calls that race. */
    void dropChunksOfSteps() {
        for (int i = 0; i < current.earlierPrograms().size(); i++) {
            int index = i;
            CallDropper.dropChunksOfSteps(
                    () -> current.earlierPrograms().get(index), shorter -> tryReplacing(index, shorter));
        }
    }

    private boolean tryReplacing(int index, Program replacement) {
        List<Program> edited = new ArrayList<>(current.earlierPrograms());
        // Dropping a step can make later calls undefined, such as a load from a page that is no longer mapped.
        edited.set(index, replacement.withoutUndefinedCalls());
        return current.tryPrograms(edited, current.program());
    }
}
