package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;

/**
 * Builds one random test program. The program has only calls that the kernel supports, and whose effect the
 * specification defines.
 *
 * <ol>
 *   <li>It draws a {@link ProgramShape}, the choices that hold for the whole program, and a weight for each type of
 *       call. This is swarm testing: each program leaves out many types and stresses a few. With a uniform mix, the
 *       calls would keep undoing each other, and rarely reach an unusual state.
 *   <li>It repeatedly draws a type, and has a {@link CallGenerator} draw the arguments, mostly on the pages of the
 *       previous call. The {@link CallPreparer} adds the call, after any calls that it needs, such as an mmap.
 *   <li>The {@link ProgramEnding} reads back the pages that were used.
 * </ol>
 */
final class ProgramGenerator {
    private static final CallType[] TYPES = CallType.values();

    /**
     * A drawn call is dropped if the specification does not define its effect, which is common. The generator gives up
     * after this many draws per wanted call.
     */
    private static final int ATTEMPTS_PER_CALL = 20;

    private ProgramGenerator() {}

    /**
     * Returns {@code start} followed by about {@code count} random calls, and by calls that read the used pages back.
     *
     * @param favoured the types of call to draw more often
     * @param kernel what the kernel under test supports
     * @param dice the source of random numbers
     */
    static Program continueRandomly(Program start, int count, List<CallType> favoured, Capabilities kernel, Dice dice) {
        ProgramShape shape = ProgramShape.draw(start, dice);
        int[] weightsByType = shape.drawCallWeights(start.setup(), favoured, kernel, dice);
        // The draft is the program so far. It is empty until beginWith() copies the calls of start into it.
        ProgramDraft draft = new ProgramDraft(start.setup(), shape, kernel, dice);
        draft.beginWith(start);

        CallPreparer preparer = new CallPreparer(draft, dice);
        int wantedCallCount = draft.callCount() + count;
        for (int attempt = 0; attempt < ATTEMPTS_PER_CALL * count && draft.callCount() < wantedCallCount; attempt++) {
            CallType type = TYPES[dice.weighted(weightsByType)];
            Call callNearPrevious = draft.callGenerator().near(type, draft.lastRange());
            preparer.addWithPreparation(callNearPrevious);
        }
        return new ProgramEnding(draft, shape, dice).finish();
    }
}
