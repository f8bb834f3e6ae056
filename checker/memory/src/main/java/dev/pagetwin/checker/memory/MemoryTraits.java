package dev.pagetwin.checker.memory;

import dev.pagetwin.spec.memory.ExtendedMemory;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Limits;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.EnumSet;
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
 * @param isKernel whether it takes real system calls, and so odd arguments, and is held to errnos
 * @param avoided the calls that a chain leaves out, since a known bug would end it there
 */
public record MemoryTraits(
        Limits limits,
        Set<Ability> lacks,
        int contPtes,
        boolean countsUse,
        List<String> inheritedRanges,
        boolean isKernel,
        List<Trigger> avoided) {
    /** As many as share a page in a chain. */
    private static final int KERNEL_PROCESSES = 16;

    /** The pages of a folio of 64K, and of a contpte block. */
    private static final int KERNEL_BLOCK = 16;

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
        Set<Ability> lacks = EnumSet.noneOf(Ability.class);
        Objects.requireNonNull(memory.lacks(), "lacks() returns null")
                .forEach(feature -> lacks.add(Ability.valueOf(feature.name())));
        if (!(memory instanceof ExtendedMemory)) {
            lacks.addAll(Ability.EXTENDED);
        }
        List<String> inherited = Stream.of("loadRange", "storeRange", "ldgRange", "stgRange")
                .limit(lacks.contains(Ability.TAGS) ? 2 : 4)
                .filter(INHERITED.get(memory.getClass())::contains)
                .toList();
        return new MemoryTraits(
                Objects.requireNonNull(memory.limits(), "limits() returns null"),
                lacks,
                memory.contPtes(),
                memory.inUse().isPresent(),
                inherited,
                /* isKernel= */ false,
                /* avoided= */ List.of());
    }

    /** A kernel must not run out of memory for so few pages. */
    public static MemoryTraits ofKernel(int pages, Set<Ability> lacks) {
        return new MemoryTraits(
                new Limits(KERNEL_PROCESSES, pages, /* ram= */ (long) KERNEL_PROCESSES * pages, /* swap= */ 0),
                lacks,
                /* contPtes= */ 0,
                /* countsUse= */ false,
                /* inheritedRanges= */ List.of(),
                /* isKernel= */ true,
                /* avoided= */ List.of());
    }

    MemoryTraits avoiding(List<Trigger> triggers) {
        return new MemoryTraits(limits, lacks, contPtes, countsUse, inheritedRanges, isKernel, triggers);
    }

    public boolean has(Ability ability) {
        return !lacks.contains(ability);
    }

    public boolean allows(MemoryCall call) {
        if (call instanceof MemoryCall.Access access) {
            return access.unit() == MemoryCall.Unit.BYTE || has(Ability.TAGS);
        }
        for (Ability lacking : lacks) {
            if (lacking.isNeededBy(call)) {
                return false;
            }
        }
        return true;
    }

    boolean isExtended() {
        return !lacks.containsAll(Ability.EXTENDED);
    }

    /** Whether a whole page costs one call, and not thousands. */
    boolean copiesRanges() {
        return inheritedRanges.isEmpty();
    }

    /** The pages of a contpte block, or of a small folio if there are no such blocks. */
    int block() {
        if (isKernel) {
            return KERNEL_BLOCK;
        }
        return contPtes > 0 ? contPtes : 4;
    }

    /** The exponent of the greatest power of two that is at most {@code pages}. */
    int greatestPower() {
        return Integer.numberOfTrailingZeros(Integer.highestOneBit(limits.pages()));
    }
}
