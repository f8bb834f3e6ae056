package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryMismatch.Evidence;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs one chain on one instance, and judges each answer, the contpte blocks and the leaks. */
public final class MemoryJudge {
    /** A chain ends, without a failure, when its answers leave more states open. */
    private static final int MOST_STATES = 256;

    /** With more mapped pages, only the blocks that an access has touched are checked after it. */
    private static final int FEW_PAGES = 256;

    private final MemoryTraits traits;
    private final MemoryTally tally;
    private final CallTimer timer;
    private final AllowedStates states;
    private final List<MemoryCall> calls = new ArrayList<>();
    private final List<Answer> answers = new ArrayList<>();

    private MemoryJudge(MemoryTraits traits, MemoryTally tally, CallTimer timer) {
        this.traits = traits;
        this.tally = tally;
        this.timer = timer;
        states = new AllowedStates(traits.limits());
    }

    /**
     * Judges what a kernel has answered to a whole chain.
     *
     * @param found ends early only with a silence
     * @throws MemoryMismatch if the kernel is wrong
     */
    static void judge(List<MemoryCall> chain, List<Answer> found, MemoryTraits traits, MemoryTally tally) {
        MemoryJudge judge = new MemoryJudge(traits, tally, new CallTimer());
        Iterator<Answer> next = found.iterator();
        judge.judge(chain, call -> {
            Answer answer = next.next();
            if (answer instanceof Answer.SwappedOut(int pages) && call instanceof MemoryCall.PageOut(Range range)) {
                tally.countSwappedOut(pages, range, judge.states.first());
            }
            judge.compare(call, answer instanceof Answer.SwappedOut ? Answer.DONE : answer);
        });
    }

    /**
     * Boots an instance, makes the calls of the chain, and closes it, all on the caller's thread.
     *
     * @throws MemoryMismatch if the implementation is wrong
     * @throws IllegalArgumentException if its limits are impossible
     */
    public static void run(Supplier<? extends Memory> boot, Chain chain, MemoryTally tally, CallTimer timer) {
        Memory memory = timer.time(boot, limit -> hangOf("boot()", limit));
        // Unlike finally, a resource that throws does not hide the chain's failure.
        try (Closer _ = () -> timer.time(() -> close(memory), limit -> hangOf("close()", limit))) {
            MemoryTraits traits = timer.time(
                    () -> MemoryTraits.of(memory),
                    limit -> hangOf("limits(), lacks(), contPtes() or inUse(), right after boot(),", limit));
            MemoryJudge judge = new MemoryJudge(traits, tally, timer);
            judge.judge(chain.callsFor(traits), call -> {
                judge.compare(call, judge.ask(() -> call.answerOf(memory), /* query= */ null));
                judge.checkBlocks(memory, call);
                judge.checkLeaks(memory, call);
            });
        }
    }

    private interface Closer extends AutoCloseable {
        @Override
        void close();
    }

    private static Memory close(Memory memory) {
        memory.close();
        return memory;
    }

    private static AssertionError hangOf(String method, Duration limit) {
        return new AssertionError(method + " does not return: found no answer within " + limit.toMillis() + " ms");
    }

    private void judge(List<MemoryCall> chain, Consumer<MemoryCall> check) {
        tally.begin(traits);
        for (MemoryCall call : chain) {
            if (states.count() > MOST_STATES || states.leaveUnspecified(call)) {
                tally.countCutShort();
                break;
            }
            calls.add(call);
            check.accept(call);
        }
        tally.end(states.followedRules());
    }

    private void compare(MemoryCall call, Answer found) {
        List<Answer> right = states.follow(call, found);
        if (!right.isEmpty()) {
            answers.add(right.getFirst());
            throw mismatch(new Evidence.WrongAnswer(found, right));
        }
        answers.add(found);
        tally.count(call, found, states.first());
    }

    private void checkBlocks(Memory memory, MemoryCall call) {
        int size = traits.contPtes();
        if (size == 0) {
            return;
        }
        MemorySpecification state = states.first();
        if (call instanceof Access access && (state.mappedPages() > FEW_PAGES || isInPageOfLast(access))) {
            int page = access.pointer().page();
            if (state.exists(access.pointer().pid()) && page < traits.limits().pages()) {
                checkBlock(memory, access.pointer().pid(), page - page % size);
            }
            return;
        }
        for (int pid : state.pids()) {
            Integer page = state.pagesOf(pid).ceilingKey(0);
            while (page != null) {
                int first = page - page % size;
                checkBlock(memory, pid, first);
                page = state.pagesOf(pid).ceilingKey(Math.clamp((long) first + size, 0, Integer.MAX_VALUE));
            }
        }
    }

    /** Then the call has repeated the last one's kind and page, and so has had no fault to take. */
    private boolean isInPageOfLast(Access access) {
        return calls.size() > 1
                && calls.get(calls.size() - 2) instanceof Access last
                && last.getClass() == access.getClass()
                && last.pointer().pid() == access.pointer().pid()
                && last.pointer().page() == access.pointer().page();
    }

    private void checkBlock(Memory memory, int pid, int first) {
        ContpteBlock block = ask(() -> ContpteBlock.read(memory, pid, first), new Evidence.BrokenBlock(pid, first, ""));
        if (!block.isWhole()) {
            throw mismatch(new Evidence.BrokenBlock(pid, first, block.toString()));
        }
        if (block.frames().getFirst().isPresent()) {
            tally.countBlock();
        }
    }

    private void checkLeaks(Memory memory, MemoryCall call) {
        if (!traits.countsUse()) {
            return;
        }
        // A count that is always 0 checks nothing.
        if (call instanceof Store && !tally.hasSeenUse() && inUse(memory) != 0) {
            tally.countUse();
        }
        if (states.haveNothingMapped()) {
            long inUse = inUse(memory);
            if (inUse != 0) {
                throw mismatch(new Evidence.Leak(inUse));
            }
            tally.countLeakCheck();
        }
    }

    private long inUse(Memory memory) {
        return ask(() -> memory.inUse().orElseThrow(), new Evidence.Leak(0));
    }

    /** Whatever the implementation throws is its failure, even a stack overflow. */
    private <T extends Object> T ask(Supplier<T> question, @Nullable Evidence query) {
        try {
            return timer.time(question, limit -> mismatch(new Evidence.Hang(limit.toMillis())));
        } catch (CallTimer.Abandoned e) {
            throw e;
        } catch (Throwable e) {
            throw mismatch(new Evidence.Thrown(e, query));
        }
    }

    private MemoryMismatch mismatch(Evidence evidence) {
        List<Answer> right = new ArrayList<>(answers);
        if (right.size() < calls.size()) {
            right.add(calls.getLast().answerOf(states.first().copy()));
        }
        return new MemoryMismatch(calls, right, evidence);
    }
}
