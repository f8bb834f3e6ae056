package dev.pagetwin.checker.jqwik.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Feature;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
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

    /** A call that a wrapper may pass on to its specification. */
    private record Intercepted(
            MemorySpecification specification, String name, Object[] arguments, Supplier<Object> rest) {
        boolean is(String method) {
            return name.equals(method);
        }

        int number(int index) {
            return (Integer) arguments[index];
        }

        Object proceed() {
            return rest.get();
        }
    }

    private static Memory wrap(Limits limits, Function<Intercepted, Object> wrapper) {
        MemorySpecification specification = new MemorySpecification(limits);
        Class<?>[] types = {Memory.class};
        return (Memory) Proxy.newProxyInstance(
                Memory.class.getClassLoader(),
                types,
                (_, method, arguments) ->
                        wrapper.apply(new Intercepted(specification, method.getName(), arguments, () -> {
                            try {
                                return method.invoke(specification, arguments);
                            } catch (InvocationTargetException e) {
                                throw (RuntimeException) e.getCause();
                            } catch (IllegalAccessException e) {
                                throw new IllegalStateException(e);
                            }
                        })));
    }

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
                                ? OptionalLong.of(call.specification.pids().size() - 1)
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
                call.specification.munmap(call.number(0), call.number(1), call.number(2));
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
        assertThat(result.printed())
                .isEqualToIgnoringNewLines("pagetwin: followsTheSpecification, seed 1: did not pass");
        assertThat(result.report()).isEmpty();
        assertThat(result.message()).matches("(?s)" + bug.problem + "\\. .*");
        Consumer<Memory> pasted = compile(result.message());
        assertThatThrownBy(() -> pasted.accept(wrap(SMALL, bug.wrapper)))
                .isInstanceOfAny(AssertionError.class, Refused.class, IllegalStateException.class);
        pasted.accept(wrap(SMALL, MemoryContractTest::withBothQueries));
    }

    @SuppressWarnings("unchecked")
    private Consumer<Memory> compile(String message) throws Exception {
        Path source =
                Files.writeString(temp.resolve("Pasted.java"), """
                import dev.pagetwin.checker.jqwik.memory.MemoryContract;
                import dev.pagetwin.spec.id.Prot;
                import dev.pagetwin.spec.memory.Memory;
                public class Pasted implements java.util.function.Consumer<Memory> {
                    Memory given;
                    Memory boot() { return given; }
                    public void accept(Memory instance) { given = instance; %s
                    }
                }
                """.formatted(message.substring(message.indexOf('\n'))));
        String classpath = System.getProperty("java.class.path");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", classpath, source.toString()))
                .isZero();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {temp.toUri().toURL()}, getClass().getClassLoader())) {
            return (Consumer<Memory>)
                    loader.loadClass("Pasted").getConstructor().newInstance();
        }
    }

    private static Object withBothQueries(Intercepted call) {
        return call.is("inUse") ? OptionalLong.of(0) : withBlocks(call, page -> page);
    }

    @Test
    void aPassIsOneLineIfAllWasTestedAndEachInstanceIsClosed() {
        AtomicInteger open = new AtomicInteger();
        Supplier<Memory> boot = () -> {
            open.incrementAndGet();
            return wrap(SMALL, call -> call.is("close") ? open.decrementAndGet() : withBothQueries(call));
        };
        Jqwik.Result result = Contracts.run(boot, 1, 20, temp);

        assertThat(result.printed())
                .matches("pagetwin: followsTheSpecification, seed 1: PASS: 20 chains, [1-9]\\d* under memory pressure,"
                        + " [\\d,]+ calls, checked for leaks and contpte blocks\\R");
        assertThat(result.report()).isEmpty();
        assertThat(open).hasValue(0);
    }

    @Test
    void whatIsLackingIsNotUsedAndThePassSaysSo() {
        Supplier<Memory> boot = () -> wrap(new Limits(3, 64, 10_000, 0), call -> {
            assertThat(call.name).isNotIn("ldg", "stg", "swapon", "swapoff", "fork", "exit", "mremap");
            if (call.is("mmap") || call.is("mprotect")) {
                assertThat(call.arguments[4]).isEqualTo(false);
            } else if (call.is("load") || call.is("store")) {
                assertThat(Memory.tag((Long) call.arguments[1])).isZero();
            }
            return call.is("lacks") ? EnumSet.allOf(Feature.class) : call.proceed();
        });

        assertThat(Contracts.run(boot, 1, 20, temp).printed().lines())
                .last()
                .isEqualTo("  not tested: it lacks tags, swap, fork, mremap, inUse() for leaks,"
                        + " contPtes() for contpte blocks; no chain reached memory pressure");
    }

    /** Refuses each call that leads to more than that many mapped pages. */
    private static Object holdingAtMost(long ram, long swap, Intercepted call) {
        if (List.of("mmap", "mremap", "fork", "swapoff").contains(call.name)) {
            MemorySpecification after = call.specification.copy();
            MemoryCall.of(call.name, call.arguments == null ? new Object[0] : call.arguments)
                    .runOn(after);
            long mapped = after.pids().stream()
                    .mapToLong(pid -> after.pagesOf(pid).size())
                    .sum();
            if (mapped > ram + (after.swapIsOn() ? swap : 0)) {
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
    void aPassOfLimitsThatPromiseNothingSaysThatNothingWasReached() {
        Supplier<Memory> boot = () -> wrap(new Limits(3, 64, 0, 0), call -> holdingAtMost(0, 0, call));
        assertThat(Contracts.run(boot, 1, 5, temp).printed()).contains("no chain reached mmap, mprotect, ");
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 0", "2, 3, 1", "2147483647, 2147483647, 9223372036854775807", "1000, 1048576, 200"})
    void theSpecificationPassesWithAnyLimits(int processes, int pages, long ram) {
        Limits limits = new Limits(processes, pages, ram, ram);
        Jqwik.Result result = Contracts.run(() -> new MemorySpecification(limits), 1, 20, temp);
        assertThat(result.failure()).isNull();
        assertThat(result.printed()).contains("PASS: 20 chains");
    }

    @Test
    @Tag("slow")
    void chainsMoveBlocksByOddDistancesAndPowersOfTwoAndResizeThem() {
        Set<String> moves = new TreeSet<>();
        Supplier<Memory> boot = () -> wrap(new Limits(3, 4096, 8, 8), call -> {
            Object result = withBothQueries(call);
            if (call.is("mremap") && call.number(1) % 4 == 0 && call.number(2) == 4) {
                moves.add("by " + (call.number(3) - call.number(1)));
                moves.add((call.number(3) == call.number(1) ? "in place to " : "to ") + call.number(4));
            }
            return result;
        });
        assertThat(Contracts.run(boot, 1, 500, temp).failure()).isNull();
        assertThat(moves).contains("by 4", "by 9", "by 512", "to 2", "to 4", "to 8", "in place to 1", "in place to 8");
    }

    @Test
    @Tag("slow")
    void aCallThatNeverReturnsFailsAndItsInstanceIsClosed() {
        List<CompletableFuture<Object>> closings = new ArrayList<>();
        Supplier<Memory> boot = () -> {
            CompletableFuture<Object> closing = new CompletableFuture<>();
            closings.add(closing);
            return wrap(SMALL, call -> switch (call.name) {
                case "pageOut" -> closing.join();
                case "close" -> closing.completeExceptionally(new IllegalStateException("closed"));
                default -> call.proceed();
            });
        };
        Jqwik.Result result = Contracts.run(boot, 1, 20, Duration.ofSeconds(2), temp);

        assertThat(result.message()).startsWith("a call does not return.");
        assertThat(Contracts.statementsOf(result).getLast()).contains("memory.pageOut(", "no answer within 2000 ms");
        assertThat(closings).isNotEmpty().allMatch(CompletableFuture::isDone);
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
