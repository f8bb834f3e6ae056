package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;

/**
 * Builds one random program of supported and defined calls. Each program leaves out many types of call and stresses a
 * few: with a uniform mix, the calls would keep undoing each other, and rarely reach an unusual state.
 */
final class ProgramGenerator {
    private static final CallType[] TYPES = CallType.values();

    /** Drawn calls are often undefined, and dropped. */
    private static final int ATTEMPTS_PER_CALL = 20;

    private ProgramGenerator() {}

    /** Returns {@code start} followed by about {@code count} random calls and a read-back. */
    static Program continueRandomly(Program start, int count, List<CallType> favoured, Capabilities kernel, Dice dice) {
        ProgramShape shape = ProgramShape.draw(start, dice);
        int[] weightsByType = shape.drawCallWeights(start.setup(), favoured, kernel, dice);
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
