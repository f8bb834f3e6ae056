package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryMismatch.Evidence;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs one chain on one instance, and judges each answer, the contpte blocks and the leaks. */
public final class MemoryJudge {
    /** A chain ends, without a failure, when its answers leave more states open. */
    private static final int MOST_STATES = 256;

    /** With more mapped pages, only the blocks that an access has touched are checked after it. */
    private static final int FEW_PAGES = 256;

    private final Memory memory;
    private final MemoryTraits traits;
    private final MemoryTally tally;
    private final CallTimer timer;
    private final AllowedStates states;
    private final List<MemoryCall> calls = new ArrayList<>();
    private final List<Answer> answers = new ArrayList<>();

    private MemoryJudge(Memory memory, MemoryTraits traits, MemoryTally tally, CallTimer timer) {
        this.memory = memory;
        this.traits = traits;
        this.tally = tally;
        this.timer = timer;
        states = new AllowedStates(traits.limits());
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
            new MemoryJudge(memory, traits, tally, timer).judge(chain.callsFor(traits));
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

    private void judge(List<MemoryCall> chain) {
        tally.begin(traits);
        for (MemoryCall call : chain) {
            compare(call);
            checkBlocks(call);
            checkLeaks(call);
            if (states.count() > MOST_STATES) {
                tally.countCutShort();
                break;
            }
        }
        tally.end(states.followedRules());
    }

    private void compare(MemoryCall call) {
        calls.add(call);
        Answer found = ask(() -> call.answerOf(memory), /* query= */ null);
        List<Answer> right = states.follow(call, found);
        if (!right.isEmpty()) {
            answers.add(right.getFirst());
            throw mismatch(new Evidence.WrongAnswer(found, right));
        }
        answers.add(found);
        tally.count(call, found, states.first());
    }

    private void checkBlocks(MemoryCall call) {
        int size = traits.contPtes();
        if (size == 0) {
            return;
        }
        MemorySpecification state = states.first();
        if (call instanceof Access access && (state.mappedPages() > FEW_PAGES || isInPageOfLast(access))) {
            int page = access.pointer().page();
            if (state.exists(access.pointer().pid()) && page < traits.limits().pages()) {
                checkBlock(access.pointer().pid(), page - page % size);
            }
            return;
        }
        for (int pid : state.pids()) {
            Integer page = state.pagesOf(pid).ceilingKey(0);
            while (page != null) {
                int first = page - page % size;
                checkBlock(pid, first);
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

    private void checkBlock(int pid, int first) {
        ContpteBlock block = ask(() -> ContpteBlock.read(memory, pid, first), new Evidence.BrokenBlock(pid, first, ""));
        if (!block.isWhole()) {
            throw mismatch(new Evidence.BrokenBlock(pid, first, block.toString()));
        }
        if (block.frames().getFirst().isPresent()) {
            tally.countBlock();
        }
    }

    private void checkLeaks(MemoryCall call) {
        if (!traits.countsUse()) {
            return;
        }
        // A count that is always 0 checks nothing.
        if (call instanceof Store && !tally.hasSeenUse() && inUse() != 0) {
            tally.countUse();
        }
        if (states.haveNothingMapped()) {
            long inUse = inUse();
            if (inUse != 0) {
                throw mismatch(new Evidence.Leak(inUse));
            }
            tally.countLeakCheck();
        }
    }

    private long inUse() {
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
