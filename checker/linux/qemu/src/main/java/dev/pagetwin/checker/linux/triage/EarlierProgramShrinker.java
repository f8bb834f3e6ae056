package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/**
 * The edits of the {@link Shrinker} for the earlier programs, which run before the failing program in the same boot.
 * For example, one program damages a swap device, and the next program crashes on it.
 */
final class EarlierProgramShrinker {
    private final ShrinkingCase current;

    EarlierProgramShrinker(ShrinkingCase current) {
        this.current = current;
    }

    /** Tries to do without the earlier programs: without all of them, and then without each. */
    void dropWholePrograms() {
        tryEachAsFailingProgram();
        if (current.earlierPrograms().isEmpty() || current.tryPrograms(List.of(), current.program())) {
            return;
        }
        for (int i = current.earlierPrograms().size() - 1; i >= 0; i--) {
            if (current.failure().includesCrash()
                    && tryAloneWithSwapoff(current.earlierPrograms().get(i))) {
                return;
            }
            List<Program> others = new ArrayList<>(current.earlierPrograms());
            others.remove(i);
            current.tryPrograms(others, current.program());
        }
    }

    /**
     * A failure that belongs to no call, such as a leak, may come from any of the programs. So this tries each earlier
     * program as the failing program, without the programs after it.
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
        // The swapoff takes over the setup's arguments, and so names the same device.
        Call swapoff = earlier.setup().withType(CallType.SWAPOFF);
        List<Call> calls = new ArrayList<>(earlier.calls());
        calls.add(swapoff);
        return current.tryPrograms(List.of(), new Program(earlier.setup(), calls));
    }

    /** Drops the needless steps of each earlier program. */
    void dropChunksOfSteps() {
        for (int i = 0; i < current.earlierPrograms().size(); i++) {
            int index = i;
            CallDropper.dropChunksOfSteps(
                    () -> current.earlierPrograms().get(index), shorter -> tryReplacing(index, shorter));
        }
    }

    private boolean tryReplacing(int index, Program replacement) {
        List<Program> edited = new ArrayList<>(current.earlierPrograms());
        edited.set(index, replacement.withoutUndefinedCalls());
        return current.tryPrograms(edited, current.program());
    }
}
