package dev.pagetwin.checker.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One kind of failure of a kernel, with its shortest calls. */
public final class FailureKind {
    /** More conditions than this are left only by calls that did not shrink. */
    private static final int MOST_CONDITIONS = 12;

    /** @param allowed all that Linux may answer */
    public record Step(MemoryCall call, Answer found, List<Answer> allowed) {}

    final Diagnosis diagnosis;
    private final MemoryTraits traits;
    private final boolean repeats;

    FailureKind(Diagnosis diagnosis, MemoryTraits traits, boolean repeats) {
        this.diagnosis = diagnosis;
        this.traits = traits;
        this.repeats = repeats;
    }

    /** Names the kind with any seed, such as {@code mremap: wrong tag (a tagged page)}. */
    public String signature() {
        return signatures(diagnosis.symptom(), diagnosis.trigger()).getLast();
    }

    /** The calls of a crash or a hang are left out of nearly all chains, so such a line stands for all their harm. */
    public boolean isListedBy(Predicate<String> baseline) {
        if (!repeats) {
            return baseline.test(signature());
        }
        Trigger trigger = diagnosis.trigger();
        Stream<String> lines = Stream.of(diagnosis.symptom(), Diagnosis.CRASH, Diagnosis.HANG)
                .flatMap(symptom -> signatures(symptom, trigger).stream());
        if (Diagnosis.WRONG_MAPPING.contains(diagnosis.symptom())) {
            Trigger wider = trigger.withAnyProtectionAtAHole();
            lines = Stream.concat(
                    lines, Diagnosis.WRONG_MAPPING.stream().flatMap(symptom -> signatures(symptom, wider).stream()));
        }
        return lines.anyMatch(baseline);
    }

    /** Whether the other kind has the same symptom with some of these conditions, or all. */
    boolean isCaseOf(FailureKind other) {
        return signatures(diagnosis.symptom(), diagnosis.trigger()).contains(other.signature());
    }

    /** One for each subset of the conditions. The last has all. */
    private List<String> signatures(String symptom, Trigger trigger) {
        if (!repeats) {
            return List.of(symptom + ": only once");
        }
        List<String> conditions = List.copyOf(trigger.conditions());
        int fullSet = (1 << conditions.size()) - 1;
        return IntStream.rangeClosed(conditions.size() > MOST_CONDITIONS ? fullSet : 0, fullSet)
                .mapToObj(subset -> IntStream.range(0, conditions.size())
                        .filter(i -> (subset >> i & 1) != 0)
                        .mapToObj(conditions::get)
                        .toList())
                .map(chosen -> trigger.call() + ": " + symptom
                        + (chosen.isEmpty() ? "" : " (" + String.join(", ", chosen) + ")"))
                .toList();
    }

    /** If not, the calls are not shrunk. */
    public boolean repeats() {
        return repeats;
    }

    /** A crash or a hang. */
    public boolean isSilence() {
        return diagnosis.isSilence();
    }

    public boolean isHang() {
        return diagnosis.symptom().equals(Diagnosis.HANG);
    }

    /** The index of the step that is to blame. The last step shows the harm. */
    public int suspect() {
        return repeats ? diagnosis.suspect() : diagnosis.failure().calls().size() - 1;
    }

    public List<Step> steps() {
        MemoryMismatch failure = diagnosis.failure();
        AllowedStates states = new AllowedStates(traits.limits());
        List<Step> steps = new ArrayList<>();
        for (MemoryCall call : failure.calls()) {
            boolean isLast = steps.size() == failure.calls().size() - 1;
            Answer found =
                    isLast ? Diagnosis.foundIn(failure) : failure.answers().get(steps.size());
            steps.add(new Step(call, found, states.answersOfKernel(call)));
            states.follow(call, found);
        }
        return steps;
    }

    /** Whether this kind may have led to a failure that is not shrunk, given the symptoms that it is known to have. */
    boolean explains(Diagnosis other, Set<String> symptoms) {
        if (!repeats || !symptoms.contains(other.symptom())) {
            return false;
        }
        boolean isAtOnce = diagnosis.blamesLastCall() && other.symptom().equals(diagnosis.symptom());
        return (isAtOnce ? List.of(other.suspects().getLast()) : other.suspects())
                .stream().anyMatch(diagnosis.trigger()::covers);
    }
}
