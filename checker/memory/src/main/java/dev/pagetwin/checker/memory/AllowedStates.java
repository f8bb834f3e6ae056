package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Advise;
import dev.pagetwin.checker.memory.MemoryCall.DontNeed;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mprotect;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.OnRange;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice;
import dev.pagetwin.spec.memory.LinuxErrors;
import dev.pagetwin.spec.memory.LinuxErrors.Code;
import dev.pagetwin.spec.memory.LinuxErrors.Oddity;
import dev.pagetwin.spec.memory.LinuxOutcomes;
import dev.pagetwin.spec.memory.LinuxOutcomes.Outcome;
import dev.pagetwin.spec.memory.LinuxOutcomes.Rule;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.MemorySpecification;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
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
    List<Answer> follow(MemoryCall call, Answer answer) {
        Answer found = answer instanceof Answer.Failure failure ? failure.asRefusal() : answer;
        List<State> plain = new ArrayList<>();
        List<State> likeLinux = new ArrayList<>();
        List<Answer> right = new ArrayList<>();
        for (State state : states) {
            if (answer instanceof Answer.Failure
                    && !failuresOf(call, state.memory).contains(answer)) {
                right.add(call.answerOf(state.memory.copy()));
                continue;
            }
            boolean mayRunOut = found.equals(NO_MEMORY) && mayRunOut(state.memory, call);
            // With an answer other than a refusal, Linux's outcomes differ only where the specification refuses.
            boolean isRefusal = found instanceof Answer.Refusal;
            List<Outcome> outcomes = isRefusal ? outcomesOf(call, state.memory) : List.of();
            addMatching(outcomes, found, mayRunOut, state, likeLinux);
            Answer expected = mayRunOut ? found : call.answerOf(state.memory);
            if ((found instanceof Answer.Checksum ? summed(expected) : expected).equals(found)) {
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

    /** All that a kernel may answer. This changes no state. */
    List<Answer> answersOfKernel(MemoryCall call) {
        Set<Answer> answers = new LinkedHashSet<>();
        for (State state : states) {
            boolean onlyReads = call instanceof Access access && !access.writes();
            Answer plain = call.answerOf(onlyReads ? state.memory : state.memory.copy());
            List<Outcome> outcomes = outcomesOf(call, state.memory);
            if (!(plain instanceof Answer.Refusal)) {
                answers.add(summed(plain));
            }
            if (outcomes.stream().anyMatch(outcome -> outcome.refusal() == null)) {
                answers.add(Answer.DONE);
            }
            if (plain instanceof Answer.Refusal
                    || outcomes.stream().anyMatch(outcome -> outcome.refusal() == Reason.INVALID)) {
                answers.addAll(failuresOf(call, state.memory));
            }
        }
        return List.copyOf(answers);
    }

    private static Answer summed(Answer answer) {
        return answer instanceof Answer.Contents contents ? Answer.Checksum.of(contents) : answer;
    }

    private static List<Answer> failuresOf(MemoryCall call, MemorySpecification before) {
        Oddity oddity = call instanceof OnRange onRange ? onRange.range().oddity() : Oddity.NONE;
        LinuxErrors linux = new LinuxErrors(before, call.caller(), oddity);
        Set<Code> codes = switch (call) {
            case Mmap mmap -> linux.mmap(mmap.range().page(), mmap.range().pages(), mmap.flags());
            case MemoryCall.Munmap _ -> linux.munmap();
            case Advise(Range range, ForkAdvice advice) -> linux.advise(range.page(), range.pages(), advice);
            case Mremap(Range range, int to, int newPages, boolean mayMove) ->
                linux.mremap(range.page(), range.pages(), to, newPages, mayMove);
            case OnRange onRange ->
                linux.change(onRange.range().page(), onRange.range().pages());
            case Access access ->
                linux.access(
                        access.range().page(),
                        access.range().pages(),
                        access.writes() ? Prot.RW : Prot.RO,
                        /* checksTag= */ call instanceof MemoryCall.Load || call instanceof MemoryCall.Store);
            case MemoryCall.Swapon _, MemoryCall.Swapoff _ -> LinuxErrors.swap(call instanceof MemoryCall.Swapon);
            case MemoryCall.Fork _, MemoryCall.Exit _ -> Set.of();
        };
        return codes.stream()
                .<Answer>map(code -> new Answer.Failure(code.name()))
                .toList();
    }

    /** A draft leaves such a call out, but a refusal may have led to another state than the draft's. */
    boolean leaveUnspecified(MemoryCall call) {
        return call instanceof Mremap && states.stream().anyMatch(state -> isUnspecified(call, state.memory));
    }

    /** Whether the call would grow a shared mapping. */
    static boolean isUnspecified(MemoryCall call, MemorySpecification before) {
        return call instanceof Mremap(Range range, int _, int newPages, boolean _)
                && (newPages > range.pages() || range.oddity() == Oddity.EMPTY)
                && before.exists(range.pid())
                && before.pagesOf(range.pid()).get(range.page()) instanceof Page page
                && page.isShared();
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
        if (!before.exists(call.caller())
                || call instanceof OnRange onRange && onRange.range().oddity().voidsCall()) {
            return List.of();
        }
        LinuxOutcomes linux = new LinuxOutcomes(before, call.caller());
        return switch (call) {
            case Mprotect(Range range, Prot prot, boolean tagged) ->
                linux.mprotect(range.page(), range.pages(), prot, tagged);
            case DontNeed(Range range) -> linux.dontNeed(range.page(), range.pages());
            case Advise(Range range, ForkAdvice advice) -> linux.advise(range.page(), range.pages(), advice);
            case Mremap(Range range, int to, int newPages, boolean mayMove) ->
                mayMove
                        ? linux.mremapMayMove(range.page(), range.pages(), to, newPages)
                        : linux.mremap(range.page(), range.pages(), to, newPages);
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
