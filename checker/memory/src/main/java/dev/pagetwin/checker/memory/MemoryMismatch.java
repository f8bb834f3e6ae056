package dev.pagetwin.checker.memory;

import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The implementation is wrong in or after the last of some calls. The message is the problem, in a few words. */
public final class MemoryMismatch extends AssertionError {
    private static final long serialVersionUID = 1;

    /** What shows the mismatch. */
    public sealed interface Evidence {
        /** The last call has an answer that no state allows. */
        record WrongAnswer(Answer found, List<Answer> allowed) implements Evidence {}

        /** @param query what was being looked for, or null if the last call has thrown */
        record Thrown(Throwable error, @Nullable Evidence query) implements Evidence {}

        record Hang(long millis) implements Evidence {}

        record Leak(long inUse) implements Evidence {}

        record BrokenBlock(int pid, int page, String frames) implements Evidence {}
    }

    private final transient List<MemoryCall> calls;
    private final transient List<Answer> answers;
    private final transient Evidence evidence;

    /** @param answers a right one for each call */
    MemoryMismatch(List<MemoryCall> calls, List<Answer> answers, Evidence evidence) {
        super(problem(calls, evidence), evidence instanceof Evidence.Thrown thrown ? thrown.error : null);
        this.calls = List.copyOf(calls);
        this.answers = List.copyOf(answers);
        this.evidence = evidence;
    }

    private static String problem(List<MemoryCall> calls, Evidence evidence) {
        return switch (evidence) {
            case Evidence.WrongAnswer(Answer.Refusal refusal, List<Answer> _) ->
                calls.getLast().name() + " is refused with " + refusal;
            case Evidence.WrongAnswer _ -> calls.getLast().name() + " is wrong";
            case Evidence.Thrown(Throwable error, Evidence query) -> {
                String method = switch (query) {
                    case null -> calls.getLast().name();
                    case Evidence.Leak _ -> "inUse";
                    default -> "contiguousFrame";
                };
                yield method + " throws " + error.getClass().getName();
            }
            case Evidence.Hang _ -> "a call does not return";
            case Evidence.Leak _ -> "memory leaks";
            case Evidence.BrokenBlock _ -> "a contpte block is broken";
        };
    }

    public List<MemoryCall> calls() {
        return calls;
    }

    List<Answer> answers() {
        return answers;
    }

    public Evidence evidence() {
        return evidence;
    }

    /** One wrong access may turn into another as the calls shrink, but not into a wrong system call or a leak. */
    boolean isLike(MemoryMismatch other) {
        if (evidence.getClass() != other.evidence.getClass() || classOfCause() != other.classOfCause()) {
            return false;
        }
        return !(evidence instanceof Evidence.WrongAnswer) || kindOfLastCall() == other.kindOfLastCall();
    }

    private Class<?> kindOfLastCall() {
        return calls.getLast() instanceof MemoryCall.Access
                ? MemoryCall.Access.class
                : calls.getLast().getClass();
    }

    private Class<?> classOfCause() {
        return evidence instanceof Evidence.Thrown thrown ? thrown.error.getClass() : Void.class;
    }
}
