package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The code at which a search is directed.
 *
 * @param changed the changed instructions
 * @param functions the functions that have them
 * @param old the instructions of the base that the patch changes or deletes
 */
public record Patch(Code changed, Code functions, Code old) {
    /** No patch: all code is of equal interest. */
    public static final Patch NONE = new Patch(Code.NONE, Code.NONE, Code.NONE);

    public static Patch of(BitSet changed, List<KernelFunction> functions, BitSet old) {
        Code code = Code.of(changed);
        int[] bounds = functions.stream()
                .filter(function -> function.has(code))
                .flatMapToInt(function -> IntStream.of(function.start(), function.end()))
                .toArray();
        return new Patch(code, functions.isEmpty() ? code : new Code(bounds), Code.of(old));
    }

    public boolean isRunBy(Code executed) {
        return !executed.within(changed).isEmpty();
    }
}
