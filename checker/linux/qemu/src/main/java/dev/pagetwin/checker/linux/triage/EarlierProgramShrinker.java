package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/**
 * Shrinks the programs that run before a failing one in the same boot. A failure may need them: one program damages a
 * swap device, say, and the next crashes on it.
 */
final class EarlierProgramShrinker {
    private final ShrinkingCase current;

    EarlierProgramShrinker(ShrinkingCase current) {
        this.current = current;
    }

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

    /** A failure that belongs to no call, such as a leak, may come from any of the programs. */
    private void tryEachAsFailingProgram() {
        for (int i = 0;
                !current.hasFailingCall() && i < current.earlierPrograms().size();
                i++) {
            List<Program> earlier = current.earlierPrograms();
            current.tryPrograms(earlier.subList(0, i), earlier.get(i));
        }
    }

    /** The program may have damaged the swap device, in which case the kernel crashes only at the next swapoff. */
    private boolean tryAloneWithSwapoff(Program earlier) {
        // The swapoff copies the settings, to name the same swap device.
        Call swapoff = earlier.setup().withType(CallType.SWAPOFF);
        List<Call> calls = new ArrayList<>(earlier.calls());
        calls.add(swapoff);
        return current.tryPrograms(/* editedEarlier= */ List.of(), new Program(earlier.setup(), calls));
    }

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
