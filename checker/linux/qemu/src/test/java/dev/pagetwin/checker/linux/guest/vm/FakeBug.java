package dev.pagetwin.checker.linux.guest.vm;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A bug of a {@link FakeKernel}, written as {@code EFFECT [AMOUNT] [SUBJECT] on CALL, ... [after CALL, ...] [unless
 * CALL, ...]}.
 *
 * <pre>
 * lost-data on setup zswap=yes, madvise.pageout, read
 * warning made_up on mremap race=1
 * leak 4 committed memory on munmap fail-nth=2
 * panic made_up on fork after mlock, exit
 * </pre>
 *
 * @param subject a function or a leak counter
 * @param trigger a subsequence of a program, its setup included. The bug strikes at each call that completes it. See
 *     {@link FakeKernel#matches}.
 * @param after a subsequence of an earlier program since the initial state; may be empty
 * @param unless a subsequence that hides the bug in its program; may be empty
 */
public record FakeBug(
        Effect effect, int amount, String subject, List<Call> trigger, List<Call> after, List<Call> unless) {
    private static final Pattern SYNTAX =
            Pattern.compile("(\\S+)(?: (\\d+))? ?(.*?) on (.+?)(?: after (.+?))?(?: unless (.+))?");
    private static final Map<String, LeakCounter> COUNTERS = new ConcurrentHashMap<>();

    public enum Effect {
        /** The call reads zeros. */
        LOST_DATA,
        /** The call reads zeros as tags. */
        LOST_TAGS,
        /** The call reads stale data. */
        WRONG_DATA,
        /** The call returns EINVAL, as one that the kernel does not have. */
        WRONG_RESULT,
        /** The call fails with the amount as its errno. */
        RETURNS_ERROR,
        /**
         * The request of the executor that the subject names fails with the amount as its errno, and the program ends.
         */
        EXECUTOR_ERROR,
        /** The bits of the amount are set in the result. */
        SETS_BITS,
        SIGBUS,
        WARNING,
        PANIC,
        /** The call never returns, and is ended after so many instructions. */
        STALL,
        /** A warning in deferred work, once it has struck so many times. */
        LATE_WARNING,
        /** From then on, reading the file that the subject names fails with the amount as its errno. */
        UNREADABLE,
        /** The next read of a file warns. */
        WARNING_IN_READ,
        /** Like {@link #EXECUTOR_ERROR}, but whenever the kernel settles afterwards. */
        LATE_ERROR,
        /** The leak counter grows by the amount. */
        LEAK,
        /** A leak that pauses at every fifth strike. */
        PAUSING_LEAK,
        /** The leak counter grows by 1, until it has reached the amount. This is no bug. */
        CACHE,
        /** The leak counter is higher by the amount until the second strike. This is no bug. */
        LEFTOVER,
        /** The event of that name in /proc/vmstat rises by the amount. */
        COUNT,
        /** Like {@link #COUNT}, but only in a program that never sleeps. */
        UNDISTURBED_COUNT,
        /** The call takes so many more instructions. */
        SLOW,
        /** A PTE is cleared, and the call returns without a flush. */
        NO_FLUSH,
        /** A read-only contiguous block is cleared and set writable, without a flush. */
        UNFLUSHED_UPGRADE,
        /** A writable contiguous block is cleared and set read-only, without a flush. */
        UNFLUSHED_DOWNGRADE,
        /** A PTE gets the contiguous bit before its flush, on a CPU whose BBM level is the amount. */
        FOLD_IN_PLACE,
        /** A clean PTE is made old by a plain store. */
        PLAIN_STORE,
        /** A free swap slot has saved tags after the call. */
        LEAKED_TAGS,
        /**
         * From then on {@code observe} reports whole PTEs, frames and slots, numbered from the amount. This is no bug.
         */
        FRAMES,
        /** From then on each page has the bit of kpageflags that the amount numbers. This alone is no bug. */
        PAGE_FLAG,
        /** From then on no page has a {@link #PAGE_FLAG}. */
        NO_PAGE_FLAG,
        /** From then on no slot has saved tags. */
        UNSAVED_TAGS,
        /** From then on a full reclaim takes no page. */
        UNRECLAIMABLE,
        /** From then on the first 16 pages have valid PTEs. This is no bug, nor is the next. */
        SMALL_FOLIOS,
        /** Like {@link #SMALL_FOLIOS}, but the pages are in large folios. */
        LARGE_FOLIOS,
        /** The call writes the subject to the kernel log. This is no bug. */
        LOG,
        /** The call runs the instruction whose number is the amount. This is no bug. */
        REACH,
        /** The type of the call has a changed branch, which is taken only then. This is no bug. */
        BRANCH
    }

    static FakeBug parse(String text) {
        Matcher parts = SYNTAX.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("found " + text + ", expected EFFECT on CALLS");
        }
        Effect effect = Stream.of(Effect.values())
                .filter(candidate ->
                        Output.lowerCaseName(candidate).replace('_', '-').equals(parts.group(1)))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("found " + parts.group(1) + ", expected an effect"));
        int amount = parts.group(2) == null ? 1 : Integer.parseInt(parts.group(2));
        return new FakeBug(
                effect, amount, parts.group(3), calls(parts.group(4)), calls(parts.group(5)), calls(parts.group(6)));
    }

    private static List<Call> calls(String text) {
        return text == null
                ? List.of()
                : Stream.of(text.split(",")).map(Call::parse).toList();
    }

    /** The counter that a leak raises. */
    LeakCounter counter() {
        return COUNTERS.computeIfAbsent(
                subject, name -> LeakCounter.named(name, FakeVm.PAGE_SIZE).orElseThrow());
    }

    /** How much its leak counter has grown after it has struck so often. */
    long growth(int strikes) {
        return switch (effect) {
            case LEAK -> (long) amount * strikes;
            case PAUSING_LEAK -> (long) amount * (strikes - strikes / 5);
            case LEFTOVER -> strikes == 1 ? amount : 0;
            case CACHE -> Math.min(amount, strikes);
            default -> 0;
        };
    }
}
