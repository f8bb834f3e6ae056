package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.jqwik.TestMethods.OwnChains;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.time.Duration;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.state.ActionChain;
import org.apiguardian.api.API;

/**
 * Tests a {@link Memory} against {@link MemorySpecification}, with random chains of calls.
 *
 * {@snippet :
 * class MyMemoryTest implements MemoryContract {
 *     public Memory boot() {
 *         return new MyMemory();
 *     }
 * }
 * }
 *
 * <p>A PASS says what was not tested. A failure is shrunk, and printed as Java to paste into the test class; that Java
 * uses the static methods here. The system property {@code pagetwin.seed} sets the seed. {@code pagetwin.tries}, or
 * else jqwik's {@code @PropertyDefaults}, sets the number of chains, which is 1,000 by default.
 */
@API(status = API.Status.MAINTAINED, since = "5.0")
public interface MemoryContract {
    /** A new instance, which shares no state with earlier ones. Each chain boots one, and closes it. */
    Memory boot();

    /** The wall-clock time after which a chain counts as an endless loop: by default a minute. */
    default Duration timeLimit() {
        return Duration.ofMinutes(1);
    }

    /** The property. jqwik does not shrink it, since one action can be dozens of calls: {@code CallShrinker} does. */
    @API(status = API.Status.INTERNAL, since = "5.0")
    @Property(shrinking = ShrinkingMode.OFF, afterFailure = AfterFailureMode.PREVIOUS_SEED)
    @OwnChains
    @AddLifecycleHook(MemoryReport.class)
    default void followsTheSpecification(@ForAll("memoryChains") ActionChain<SideBySide> chain) {
        TimedRun run = new TimedRun(timeLimit());
        MemoryReport.count(run.await(() -> chain.peek(run::adopt).run().finish()));
    }

    /** The chains of the property. */
    @API(status = API.Status.INTERNAL, since = "5.0")
    @Provide
    default Arbitrary<ActionChain<SideBySide>> memoryChains() {
        return MemoryActions.chains(() -> new SideBySide(boot()));
    }

    /**
     * Checks the result of a call.
     *
     * @throws AssertionError if the numbers differ
     */
    static void expect(long expected, long found) {
        if (found != expected) {
            throw new AssertionError("expected " + expected + ", found " + found);
        }
    }

    /**
     * Checks that a call is refused.
     *
     * @throws AssertionError if it returns, or is refused for another reason
     */
    static void expectRefusal(Memory.Reason expected, Runnable call) {
        try {
            call.run();
        } catch (Memory.Refused refused) {
            if (refused.reason() == expected) {
                return;
            }
            throw new AssertionError("expected " + expected + ", found " + refused.reason(), refused);
        }
        throw new AssertionError("expected " + expected + ", found no refusal");
    }

    /**
     * Checks the contpte block that begins at {@code page}, as {@link Memory#contiguousFrame} defines it.
     *
     * @throws AssertionError if the block is broken
     */
    static void expectWholeBlock(Memory memory, int pid, int page) {
        SideBySide.Block block = SideBySide.Block.read(memory, pid, page);
        if (!block.isWhole()) {
            throw new AssertionError("expected a whole contpte block, found " + block);
        }
    }
}
