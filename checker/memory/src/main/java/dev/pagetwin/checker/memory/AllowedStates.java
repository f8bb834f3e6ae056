package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.DontNeed;
import dev.pagetwin.checker.memory.MemoryCall.Mprotect;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.OnRange;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.LinuxOutcomes;
import dev.pagetwin.spec.memory.LinuxOutcomes.Outcome;
import dev.pagetwin.spec.memory.LinuxOutcomes.Rule;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Each state that the answers so far allow. There are several after a refusal that may have done a part. */
final class AllowedStates {
    private static final Answer NO_MEMORY = new Answer.Refusal(Reason.NO_MEMORY);

    /** @param rules those that are needed to get here */
    private record State(MemorySpecification memory, Set<Rule> rules) {}

    private List<State> states;

    AllowedStates(Limits limits) {
        states = List.of(new State(new MemorySpecification(limits), EnumSet.noneOf(Rule.class)));
    }

    /** Keeps the states that allow the answer. If none does, returns the answers that are right. */
    List<Answer> follow(MemoryCall call, Answer found) {
        List<State> plain = new ArrayList<>();
        List<State> likeLinux = new ArrayList<>();
        List<Answer> right = new ArrayList<>();
        for (State state : states) {
            boolean mayRunOut = found.equals(NO_MEMORY) && mayRunOut(state.memory, call);
            // With an answer other than a refusal, Linux's outcomes differ only where the specification refuses.
            boolean isRefusal = found instanceof Answer.Refusal;
            List<Outcome> outcomes = isRefusal ? outcomesOf(call, state.memory) : List.of();
            addMatching(outcomes, found, mayRunOut, state, likeLinux);
            Answer expected = mayRunOut ? found : call.answerOf(state.memory);
            if (expected.equals(found)) {
                plain.add(state);
            } else {
                right.add(expected);
                if (!isRefusal && expected instanceof Answer.Refusal) {
                    addMatching(outcomesOf(call, state.memory), found, mayRunOut, state, likeLinux);
                }
            }
        }
        plain.addAll(likeLinux);
        if (plain.isEmpty()) {
            return right.stream().distinct().toList();
        }
        // A read can rule states out, but makes no two alike.
        states = plain.size() == 1 || call instanceof Access && likeLinux.isEmpty() ? plain : distinct(plain);
        return List.of();
    }

    private static void addMatching(
            List<Outcome> outcomes, Answer found, boolean mayRunOut, State before, List<State> next) {
        for (Outcome outcome : outcomes) {
            Answer answer = outcome.refusal() instanceof Reason reason ? new Answer.Refusal(reason) : Answer.DONE;
            if (answer.equals(found) && (mayRunOut || !found.equals(NO_MEMORY))) {
                State after = new State(before.memory.copy(), EnumSet.of(outcome.rule()));
                after.rules.addAll(before.rules);
                outcome.effect().accept(after.memory);
                next.add(after);
            }
        }
    }

    private static List<State> distinct(List<State> states) {
        List<State> distinct = new ArrayList<>();
        for (State state : states) {
            distinct.stream()
                    .filter(kept -> kept.memory.hasStateOf(state.memory))
                    .findFirst()
                    .ifPresentOrElse(kept -> kept.rules.retainAll(state.rules), () -> distinct.add(state));
        }
        return distinct;
    }

    private static boolean mayRunOut(MemorySpecification before, MemoryCall call) {
        if (call instanceof Access) {
            return before.mayRunOut();
        }
        MemorySpecification after = before.copy();
        call.answerOf(after);
        return after.mayRunOut();
    }

    private static List<Outcome> outcomesOf(MemoryCall call, MemorySpecification before) {
        int pid = switch (call) {
            case OnRange onRange -> onRange.range().pid();
            case Write write -> write.pointer().pid();
            default -> -1;
        };
        if (!before.exists(pid)) {
            return List.of();
        }
        LinuxOutcomes linux = new LinuxOutcomes(before, pid);
        return switch (call) {
            case Mprotect(Range range, Prot prot, boolean tagged) ->
                linux.mprotect(range.page(), range.pages(), prot, tagged);
            case DontNeed(Range range) -> linux.dontNeed(range.page(), range.pages());
            case Mremap(Range range, int to, int newPages) -> linux.mremap(range.page(), range.pages(), to, newPages);
            case Write(Unit unit, Pointer pointer, int length, MemoryCall.Pattern pattern) ->
                unit == Unit.BYTE
                        ? linux.storeRange(pointer.value(), pattern.values(length))
                        : linux.stgRange(pointer.value(), pattern.values(length));
            default -> List.of();
        };
    }

    int count() {
        return states.size();
    }

    /** All states have the same processes. This one has changed least. */
    MemorySpecification first() {
        return states.getFirst().memory;
    }

    boolean haveNothingMapped() {
        for (State state : states) {
            if (state.memory.mappedPages() > 0) {
                return false;
            }
        }
        return true;
    }

    /** The rules without which no state would be left. */
    Set<Rule> followedRules() {
        Set<Rule> rules = EnumSet.allOf(Rule.class);
        states.forEach(state -> rules.retainAll(state.rules));
        return rules;
    }
}
