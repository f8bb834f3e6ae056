package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.design.inspect.LeakRuleAdapter;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.manager.Manager;
import dev.pagetwin.spec.memory.Memory;
import java.util.Optional;
import java.util.function.Consumer;

/** The manager cannot see into a user's design, so its {@code inUse()} needs the checker's leak rule. */
final class DesignInManager {
    private static final ClassValue<Optional<LeakRuleAdapter>> RULES = new ClassValue<>() {
        @Override
        protected Optional<LeakRuleAdapter> computeValue(Class<?> design) {
            try {
                return Optional.of(UserDesign.leakRuleOf(design));
            } catch (DesignException _) {
                return Optional.empty();
            }
        }
    };

    private DesignInManager() {}

    /**
     * Returns whether the memory is a manager with a user's design. The built-in ones count their own leaks.
     *
     * @param untested gets each part of the design that may leak or fail unseen
     */
    static boolean addLeakRule(Memory memory, Consumer<String> untested) {
        if (!(memory instanceof Manager manager)) {
            return false;
        }
        Kernel kernel = manager.kernel();
        Class<?> design = kernel.designState().getClass();
        if (design.getPackageName().startsWith(Kernel.class.getPackageName())) {
            return false;
        }
        if (kernel.designState() instanceof PageTableHooks || kernel.designState() instanceof TagStorageHooks) {
            untested.accept("the design's flushes, cache maintenance and races, which only pagetwin check sees");
        }
        RULES.get(design)
                .ifPresentOrElse(
                        rule -> rule.attach(
                                kernel,
                                field -> untested.accept("leaks in the design's field " + field
                                        + ", which is not as at boot once all pages are freed")),
                        () -> untested.accept("leaks in the design, whose class file cannot be read"));
        return true;
    }
}
