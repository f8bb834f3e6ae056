package dev.pagetwin.checker.jqwik.memory;

import static dev.pagetwin.checker.jqwik.memory.Intercepted.wrap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Feature;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Each check of the property can fail. The implementations here are the specification with one change. */
class MemoryContractTest {
    private static final Limits SMALL = new Limits(3, 64, 8, 8);

    @TempDir
    private Path temp;

    /**
     * @param problem a regular expression
     * @param lines the statements of the shrunk failure
     */
    private record Bug(String problem, int lines, Function<Intercepted, Object> wrapper) {
        @Override
        public String toString() {
            return problem;
        }
    }

    static Stream<Bug> bugs() {
        return Stream.of(
                new Bug("mmap is refused with NO_MEMORY", 1, call -> {
                    if (call.is("mmap")) {
                        throw new Refused(Reason.NO_MEMORY, "always");
                    }
                    return call.proceed();
                }),
                new Bug("\\w+ is refused with (SEGV|INVALID)", 3, MemoryContractTest::unmapsInARefusedMremap),
                new Bug("ldg is wrong", 4, call -> {
                    Object result = call.proceed();
                    return call.is("ldg") && call.number(0) != 0 ? (Object) 0 : result;
                }),
                new Bug("store is wrong", 2, call -> ignoring(Reason.TAG_CHECK, "store", call)),
                new Bug("munmap is wrong", 1, call -> ignoring(Reason.INVALID, "munmap", call)),
                new Bug("swapoff throws java.lang.IllegalStateException", 1, call -> {
                    if (call.is("swapoff")) {
                        throw new IllegalStateException("two\nlines");
                    }
                    return call.proceed();
                }),
                new Bug(
                        "memory leaks",
                        2,
                        call -> call.is("inUse")
                                ? OptionalLong.of(call.specification().pids().size() - 1)
                                : call.proceed()),
                new Bug("a contpte block is broken", 2, call -> withBlocks(call, page -> page % 4 == 3 ? -1 : page)),
                new Bug("a contpte block is broken", 2, call -> withBlocks(call, page -> page % 4 == 0 ? -1 : page)),
                new Bug("a contpte block is broken", 2, call -> withBlocks(call, page -> page + 1)),
                new Bug("a contpte block is broken", 2, call -> withBlocks(call, page -> page / 4 * 4)));
    }

    private static Object unmapsInARefusedMremap(Intercepted call) {
        try {
            return call.proceed();
        } catch (Refused refused) {
            if (call.is("mremap")) {
                call.specification().munmap(call.number(0), call.number(1), call.number(2));
            }
            throw refused;
        }
    }

    private static Object ignoring(Reason reason, String method, Intercepted call) {
        try {
            return call.proceed();
        } catch (Refused refused) {
            if (call.is(method) && refused.reason() == reason) {
                return null;
            }
            throw refused;
        }
    }

    /** @param frameOfPage negative for a PTE without the contiguous bit */
    private static Object withBlocks(Intercepted call, Function<Integer, Integer> frameOfPage) {
        if (call.is("contiguousFrame")) {
            int frame = frameOfPage.apply(call.number(1));
            return frame < 0 ? OptionalInt.empty() : OptionalInt.of(frame);
        }
        return call.is("contPtes") ? (Object) 4 : call.proceed();
    }

    @ParameterizedTest
    @MethodSource("bugs")
    @Tag("slow")
    void aBugIsShrunkToJavaThatFailsWithItAndPassesWithout(Bug bug) throws Exception {
        Jqwik.Result result = Contracts.run(() -> wrap(SMALL, bug.wrapper), 1, 1000, temp);

        assertThat(Contracts.statementsOf(result)).as(result.message()).hasSize(bug.lines);
        assertThat(Contracts.statementsOf(result).getLast()).contains("; // ", "found ");
        assertThat(result.printed()).matches("pagetwin: followsTheSpecification, seed 1:.* did not pass\\R");
        assertThat(result.report()).isEmpty();
        assertThat(result.message()).matches("(?s)" + bug.problem + "\\. .*");
        Consumer<Memory> pasted = Contracts.compile(result.message(), temp);
        assertThatThrownBy(() -> pasted.accept(wrap(SMALL, bug.wrapper)))
                .isInstanceOfAny(AssertionError.class, Refused.class, IllegalStateException.class);
        pasted.accept(wrap(SMALL, MemoryContractTest::withBothQueries));
    }

    private static Object withBothQueries(Intercepted call) {
        return call.is("inUse") ? OptionalLong.of(call.specification().mappedPages()) : withBlocks(call, page -> page);
    }

    @Test
    void aPassSaysHowFarItWentAndEachInstanceIsClosed() {
        AtomicInteger open = new AtomicInteger();
        Supplier<Memory> boot = () -> {
            open.incrementAndGet();
            return wrap(SMALL, call -> call.is("close") ? open.decrementAndGet() : withBothQueries(call));
        };
        Jqwik.Result result = Contracts.run(boot, 1, 48, temp);

        assertThat(result.printed().lines())
                .satisfiesExactly(
                        line -> assertThat(line)
                                .matches("pagetwin: followsTheSpecification, seed 1:.* PASS: 48 chains, [1-9]\\d* under"
                                        + " memory pressure, [\\d,]+ calls, checked for leaks that inUse\\(\\) counts"
                                        + " and contpte blocks"),
                        line -> assertThat(line)
                                .isEqualTo("  reached: a range of 64 pages; 3 processes; 6 whole pages compared, within"
                                        + " a budget of single calls; override loadRange, storeRange, ldgRange, stgRange"
                                        + " for more"),
                        line -> assertThat(line)
                                .isEqualTo(
                                        "  not tested: it lacks the calls of ExtendedMemory; whether pageOut swaps a page out, which no call can see"));
        assertThat(result.report()).isEmpty();
        assertThat(open).hasValue(0);
    }

    @Test
    void aCountThatIsAlwaysZeroIsNoCheckForLeaks() {
        Supplier<Memory> boot = () -> wrap(SMALL, call -> call.is("inUse") ? OptionalLong.of(0) : call.proceed());
        assertThat(Contracts.run(boot, 1, 5, temp).printed())
                .contains("PASS", "an inUse() above 0, for leaks")
                .doesNotContain("checked for");
    }

    @Test
    void whatIsLackingIsNotUsedAndThePassSaysSo() {
        Supplier<Memory> boot = () -> wrap(new Limits(3, 64, 10_000, 0), call -> {
            assertThat(call.name()).isNotIn("ldg", "stg", "swapon", "swapoff", "fork", "exit", "mremap");
            if (call.is("mmap") || call.is("mprotect")) {
                assertThat(call.arguments()[4]).isEqualTo(false);
            } else if (call.is("load") || call.is("store")) {
                assertThat(Memory.tag((Long) call.arguments()[1])).isZero();
            }
            return call.is("lacks") ? EnumSet.allOf(Feature.class) : call.proceed();
        });

        assertThat(Contracts.run(boot, 1, 32, temp).printed().lines())
                .last()
                .asString()
                .startsWith(
                        "  not tested: it lacks tags, swap, fork, mremap, inUse() for leaks,"
                                + " contPtes() for contpte blocks, the calls of ExtendedMemory; no chain reached memory pressure");
    }

    /** Refuses each call that leads to more than that many mapped pages. */
    private static Object holdingAtMost(long ram, long swap, Intercepted call) {
        if (List.of("mmap", "mremap", "fork", "swapoff").contains(call.name())) {
            MemorySpecification after = call.specification().copy();
            call.makeOn(after);
            if (after.mappedPages() > ram + (after.swapIsOn() ? swap : 0)) {
                throw new Refused(Reason.NO_MEMORY, "full");
            }
        }
        return call.proceed();
    }

    @ParameterizedTest
    @CsvSource({"8, 8, true", "8, 7, false", "7, 9, false"})
    void memoryMayRunOutExactlyAsTheLimitsSay(long ram, long swap, boolean passes) {
        Jqwik.Result result = Contracts.run(() -> wrap(SMALL, call -> holdingAtMost(ram, swap, call)), 1, 100, temp);
        if (passes) {
            assertThat(result.failure()).isNull();
        } else {
            assertThat(result.message()).contains("is refused with NO_MEMORY");
        }
    }

    @Test
    void limitsThatPromiseNothingGiveNoPass() {
        Supplier<Memory> boot = () -> wrap(new Limits(3, 64, 0, 0), call -> holdingAtMost(0, 0, call));
        Jqwik.Result result = Contracts.run(boot, 1, 5, temp);
        assertThat(result.message())
                .startsWith("no chain could store a byte and load it")
                .contains(" 0 under memory", "a range of 0 pages");
        assertThat(result.printed()).doesNotContain("PASS");
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 1, 0, processes", "1, 0, 1, 0, pages", "1, 1, -1, 0, ram", "1, 1, 1, -1, swap"})
    void impossibleLimitsAreRefusedByName(int processes, int pages, long ram, long swap, String name) {
        Limits limits = new Limits(processes, pages, ram, swap);
        assertThat(Contracts.run(() -> new MemorySpecification(limits), 1, 5, temp)
                        .message())
                .startsWith("limits()." + name + ": found ");
    }

    @Test
    void aFailureThatDoesNotRepeatSaysSo() {
        AtomicInteger pageOuts = new AtomicInteger();
        Supplier<Memory> boot = () -> wrap(SMALL, call -> {
            if (call.is("pageOut") && pageOuts.getAndIncrement() == 0) {
                throw new StackOverflowError();
            }
            return call.proceed();
        });
        assertThat(Contracts.run(boot, 1, 20, temp).message())
                .contains("pageOut throws java.lang.StackOverflowError", "did not fail again");
    }

    @Test
    void anExceptionOfBootOrCloseFails() {
        Supplier<Memory> cannotBoot = () -> {
            throw new IllegalStateException("in boot");
        };
        Supplier<Memory> cannotClose = () -> wrap(SMALL, call -> call.is("close") ? cannotBoot.get() : call.proceed());
        assertThat(List.of(cannotBoot, cannotClose))
                .allSatisfy(boot ->
                        assertThat(Contracts.run(boot, 1, 1, temp).message()).contains("in boot"));
    }
}
