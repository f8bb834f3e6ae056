package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;

/**
 * Builds one random program that the specification defines and the kernel supports.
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

    /** Many drawn calls are undefined and get dropped. The generator gives up after this many draws per wanted call. */
    private static final int ATTEMPTS_PER_CALL = 20;

    private ProgramGenerator() {}

    /**
     * Continues a program with about {@code count} calls, and then reads its pages back.
     *
     * @param favoured the types of call that get more weight
     */
    static Program continueRandomly(Program start, int count, List<CallType> favoured, Capabilities kernel, Dice dice) {
        ProgramShape shape = ProgramShape.draw(start, dice);
        int[] weightsByType = shape.drawCallWeights(start.setup(), favoured, kernel, dice);
        ProgramDraft draft = new ProgramDraft(start.setup(), shape, kernel, dice);
        draft.beginWith(start);

        CallPreparer preparer = new CallPreparer(draft, dice);
        int wantedCallCount = draft.callCount() + count;
        for (int attempt = 0; attempt < ATTEMPTS_PER_CALL * count && draft.callCount() < wantedCallCount; attempt++) {
            CallType type = TYPES[dice.weighted(weightsByType)];
            preparer.addWithPreparation(draft.callGenerator().near(type, draft.lastRange()));
        }
        return new ProgramEnding(draft, shape, dice).finish();
    }
}
