package dev.pagetwin.checker.memory;

import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Feature;
import dev.pagetwin.spec.memory.Memory.Limits;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All that a chain must know of an implementation.
 *
 * @param inheritedRanges the names of the methods on ranges that it has use for, but does not override. In place of
 *     those, a chain makes the single calls, so that each is judged and timed by itself
 */
public record MemoryTraits(
        Limits limits, Set<Feature> lacks, int contPtes, boolean countsUse, List<String> inheritedRanges) {
    private static final ClassValue<Set<String>> INHERITED = new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
            // A proxy overrides every method, whatever is behind it.
            return Stream.of((Proxy.isProxyClass(type) ? Memory.class : type).getMethods())
                    .filter(method -> method.getDeclaringClass() == Memory.class)
                    .map(Method::getName)
                    .collect(Collectors.toSet());
        }
    };

    /** @throws IllegalArgumentException if no memory can have such sizes */
    public MemoryTraits {
        requireAtLeast(1, limits.processes(), "limits().processes");
        requireAtLeast(1, limits.pages(), "limits().pages");
        requireAtLeast(0, limits.ram(), "limits().ram");
        requireAtLeast(0, limits.swap(), "limits().swap");
        requireAtLeast(0, contPtes, "contPtes()");
    }

    private static void requireAtLeast(long least, long found, String name) {
        if (found < least) {
            throw new IllegalArgumentException(name + ": found " + found + ", expected at least " + least);
        }
    }

    /** @throws IllegalArgumentException if no memory can have such sizes */
    public static MemoryTraits of(Memory memory) {
        Set<Feature> lacks = Set.copyOf(Objects.requireNonNull(memory.lacks(), "lacks() returns null"));
        List<String> inherited = Stream.of("loadRange", "storeRange", "ldgRange", "stgRange")
                .limit(lacks.contains(Feature.TAGS) ? 2 : 4)
                .filter(INHERITED.get(memory.getClass())::contains)
                .toList();
        return new MemoryTraits(
                Objects.requireNonNull(memory.limits(), "limits() returns null"),
                lacks,
                memory.contPtes(),
                memory.inUse().isPresent(),
                inherited);
    }

    boolean has(Feature feature) {
        return !lacks.contains(feature);
    }

    /** Whether a whole page costs one call, and not thousands. */
    boolean copiesRanges() {
        return inheritedRanges.isEmpty();
    }

    /** The pages of a contpte block, or of a small folio if there are no such blocks. */
    int block() {
        return contPtes > 0 ? contPtes : 4;
    }

    /** The exponent of the greatest power of two that is at most {@code pages}. */
    int greatestPower() {
        return Integer.numberOfTrailingZeros(Integer.highestOneBit(limits.pages()));
    }
}
