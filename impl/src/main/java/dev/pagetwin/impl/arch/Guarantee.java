package dev.pagetwin.impl.arch;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Method;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A promise that some {@link ArchHooks} methods do little or nothing. The kernel's loops over many pages use such
 * promises to skip the call of a hook for each page.
 *
 * <p>Each method whose code a guarantee depends on is annotated with {@link By}. An override that does not repeat the
 * annotation revokes the guarantee. For example, the empty default of {@link ArchHooks#zapPte} has {@link #ZAP_IDLE},
 * so munmap need not call it.
 */
public enum Guarantee {
    /** The hook for zapping a PTE is a no-op. */
    ZAP_IDLE,
    /** The hook for copying a PTE in fork is a no-op. */
    COPY_IDLE,
    /** The hook for moving a PTE is a no-op. */
    MOVE_IDLE,
    /** The hook for installing a PTE is a no-op. */
    SET_IDLE,
    /** Installing a PTE only initialises the tags of an untagged page, and only if the PTE allows tag access. */
    SET_INITS_TAGS,
    /** Freeing a page only clears its tag flags. */
    FREE_CLEARS_FLAGS;

    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.METHOD)
    public @interface By {
        Guarantee[] value();
    }

    private record Signature(String name, List<Class<?>> parameters) {
        static Signature of(Method method) {
            return new Signature(method.getName(), List.of(method.getParameterTypes()));
        }
    }

    /** A guarantee counts if a method declares it and no override revokes it. */
    public static Set<Guarantee> of(ArchHooks design) {
        Map<Signature, Set<Guarantee>> upheldByOverride = new HashMap<>();
        Set<Guarantee> revoked = EnumSet.noneOf(Guarantee.class);
        Set<Guarantee> declared = EnumSet.noneOf(Guarantee.class);
        for (Class<?> type = design.getClass(); type != null; type = type.getSuperclass()) {
            collect(type, upheldByOverride, declared, revoked);
        }
        collect(ArchHooks.class, upheldByOverride, declared, revoked);
        declared.removeAll(revoked);
        return declared;
    }

    /**
     * Call it for a subclass before its superclass, so that the first method seen with a signature is the override that
     * really runs.
     *
     * @param upheldByOverride for each method, the guarantees of the override that runs
     */
    private static void collect(
            Class<?> type,
            Map<Signature, Set<Guarantee>> upheldByOverride,
            Set<Guarantee> declared,
            Set<Guarantee> revoked) {
        for (Method method : type.getDeclaredMethods()) {
            By by = method.getAnnotation(By.class);
            Set<Guarantee> annotated = by == null ? Set.of() : new HashSet<>(List.of(by.value()));
            Set<Guarantee> upheld = upheldByOverride.computeIfAbsent(Signature.of(method), s -> annotated);
            for (Guarantee guarantee : annotated) {
                if (!upheld.contains(guarantee)) {
                    revoked.add(guarantee);
                }
            }
            declared.addAll(annotated);
        }
    }
}
