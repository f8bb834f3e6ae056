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
 * A bound on the effects of {@link ArchHooks} methods, which lets bulk operations skip per-PTE calls. Each method that
 * a guarantee depends on is annotated with {@link By}. An unannotated override revokes the guarantee, so it is always
 * called.
 */
public enum Guarantee {
    /** The hook for zapping a PTE is a no-op. */
    ZAP_IDLE,
    /** The hook for copying a PTE in fork is a no-op. */
    COPY_IDLE,
    /** The hook for moving a PTE is a no-op. */
    MOVE_IDLE,
    /** The hooks for unmapping a page to swap and dropping it from the swap cache are no-ops. */
    UNMAP_IDLE,
    /** The hook for installing a PTE is a no-op. */
    SET_IDLE,
    /** Installing a PTE only initialises the tags of an untagged page, and only if the PTE allows tag access. */
    SET_INITS_TAGS,
    /** Allocating a page only zeroes its tags, and only if requested. */
    PREPARE_INITS_TAGS,
    /** Freeing a page only clears its tag flags. */
    FREE_CLEARS_FLAGS,
    /** The swap-out hook is a no-op for an untagged page. */
    SAVE_SKIPS_UNTAGGED,
    /** {@link UntaggedSlots#untaggedSlots} identifies slots for which restore and invalidate are no-ops. */
    KNOWS_UNTAGGED_SLOTS,
    /** Swap-in only initialises tags and calls {@link ArchHooks#swapRestore}. */
    READ_ONLY_RESTORES;

    /** Marks a method that upholds these guarantees. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target(ElementType.METHOD)
    public @interface By {
        Guarantee[] value();
    }

    /** A method signature, for matching overrides. */
    private record Signature(String name, List<Class<?>> parameters) {
        static Signature of(Method method) {
            return new Signature(method.getName(), List.of(method.getParameterTypes()));
        }
    }

    /** The guarantees of an implementation: those whose annotated methods have no unannotated final override. */
    public static Set<Guarantee> of(ArchHooks design) {
        Map<Signature, Set<Guarantee>> called = new HashMap<>();
        Set<Guarantee> broken = EnumSet.noneOf(Guarantee.class);
        Set<Guarantee> marked = EnumSet.noneOf(Guarantee.class);
        for (Class<?> c = design.getClass(); c != null; c = c.getSuperclass()) {
            visit(c, called, marked, broken);
        }
        visit(ArchHooks.class, called, marked, broken);
        marked.removeAll(broken);
        return marked;
    }

    private static void visit(
            Class<?> c, Map<Signature, Set<Guarantee>> called, Set<Guarantee> marked, Set<Guarantee> broken) {
        for (Method method : c.getDeclaredMethods()) {
            By by = method.getAnnotation(By.class);
            Set<Guarantee> own = by == null ? Set.of() : new HashSet<>(List.of(by.value()));
            Set<Guarantee> kept = called.computeIfAbsent(Signature.of(method), s -> own);
            own.stream().filter(guarantee -> !kept.contains(guarantee)).forEach(broken::add);
            marked.addAll(own);
        }
    }
}
