package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.memory.Chain;
import dev.pagetwin.checker.memory.Chains;
import dev.pagetwin.checker.memory.ContpteBlock;
import dev.pagetwin.checker.memory.MemoryCall.Pattern;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Read;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.MemorySpecification;
import java.time.Duration;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AddLifecycleHook;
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

    /** The wall-clock time after which one call counts as an endless loop: by default a minute. */
    default Duration timeLimit() {
        return Duration.ofMinutes(1);
    }

    /** The property. Its hook shrinks the calls of a chain, where jqwik could shrink only what they are drawn from. */
    @API(status = API.Status.INTERNAL, since = "5.0")
    @Property(
            shrinking = ShrinkingMode.OFF,
            edgeCases = EdgeCasesMode.NONE,
            afterFailure = AfterFailureMode.PREVIOUS_SEED)
    @AddLifecycleHook(MemoryHook.class)
    default void followsTheSpecification(@ForAll("memoryChains") Chain chain) {
        MemoryRun.current().judge(this::boot, chain);
    }

    /** The chains of the property. */
    @API(status = API.Status.INTERNAL, since = "5.0")
    @Provide
    default Arbitrary<Chain> memoryChains() {
        return Chains.all();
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
        ContpteBlock block = ContpteBlock.read(memory, pid, page);
        if (!block.isWhole()) {
            throw new AssertionError("expected a whole contpte block, found " + block);
        }
    }

    /** Returns a new array that {@link Memory#loadRange} has filled. */
    static byte[] loadRange(Memory memory, int pid, long pointer, int length) {
        return new Read(Unit.BYTE, Pointer.of(pid, pointer), length).from(memory);
    }

    /** Returns a new array that {@link Memory#ldgRange} has filled. */
    static byte[] ldgRange(Memory memory, int pid, long pointer, int length) {
        return new Read(Unit.TAG, Pointer.of(pid, pointer), length).from(memory);
    }

    /** {@link Memory#storeRange} of pseudo-random bytes, each {@code run} times. The seed 0 gives zeros. */
    static void storeRange(Memory memory, int pid, long pointer, int length, int seed, int run) {
        new Write(Unit.BYTE, Pointer.of(pid, pointer), length, new Pattern(seed, run)).to(memory);
    }

    /** {@link Memory#stgRange} of the bytes that {@link #storeRange} writes. */
    static void stgRange(Memory memory, int pid, long pointer, int length, int seed, int run) {
        new Write(Unit.TAG, Pointer.of(pid, pointer), length, new Pattern(seed, run)).to(memory);
    }

    /**
     * Lets {@link Memory#inUse} of pagetwin's manager also count the saved tags that its design has leaked, by the rule
     * of {@code pagetwin check}. The property does so by itself.
     *
     * @param memory one that has just booted
     * @return the same instance
     */
    static Memory withLeakRule(Memory memory) {
        DesignInManager.addLeakRule(memory, _ -> {});
        return memory;
    }
}
