package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.design.inspect.copy.FieldCopier;
import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.LockOrderWords;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.checker.model.twin.OwnProperties;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.Machine;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Wraps one instance of a user's design (the implementation under test) in a booted kernel. Through this wrapper, the
 * checker looks for leaks in the design, evaluates the design's own properties, and saves and loads the design's state
 * for an exhaustive search. {@link Inspector#attach} creates it.
 */
final class InspectedDesign implements DesignHooks, OwnProperties {
    private final DesignAnalysis analysis;
    /** Gets the name of each field in which objects that may be leaked remain after all pages are freed. */
    private final Set<String> fieldsWithLeftovers;
    /** Gets a message for each failure of the design outside any kernel step, such as in its {@code save} method. */
    private final Set<String> failuresOutsideSteps;

    private final Kernel kernel;
    private final DesignHooks design;
    /** The kernel's objects to which the design may refer. They are not copied with the design. */
    private final List<Object> services;

    /**
     * The objects whose state is saved and checked. The first is the design. If the design has no hooks for saving
     * tags, the kernel uses pagetwin's reference hooks instead, and those come second.
     */
    private final List<DesignHooks> statefulHooks;

    /** Tracks the design's Java locks, and the order in which they were taken. */
    private final DesignLocks locks;
    /** Copies the fields that the design does not save itself. Null until the state is first saved or loaded. */
    private @MonotonicNonNull FieldCopier copier;

    InspectedDesign(
            DesignAnalysis analysis,
            Set<String> fieldsWithLeftovers,
            Set<String> failuresOutsideSteps,
            Kernel kernel,
            DesignHooks design,
            List<Object> services) {
        this.analysis = analysis;
        this.fieldsWithLeftovers = fieldsWithLeftovers;
        this.failuresOutsideSteps = failuresOutsideSteps;
        this.kernel = kernel;
        this.design = design;
        this.services = services;
        this.statefulHooks = design instanceof ArchHooks ? List.of(design) : List.of(design, kernel.designState());
        this.locks = new DesignLocks(design, analysis.userClasses());
    }

    @Override
    public JavaLocks lockGuard() {
        return locks.locks();
    }

    /**
     * Whether the design has lost one of its tag buffers, the memory that it has allocated for saved tags. As in
     * kmemleak, a buffer is lost if no field leads to it. There is one exception. If the design has an opaque
     * object, which reflection cannot search, the buffer may be inside that object. The buffer then counts as lost
     * only when no page is swapped out or migrating, since no buffer is needed then.
     */
    boolean hasLostAnyBuffer(Set<byte[]> buffers) {
        Set<Object> reachable = ObjectGraph.identitySet();
        ReflectedClasses.fields(design.getClass())
                .forEach(field -> ObjectGraph.walk(design, field, (place, object) -> reachable.add(object)));
        if (reachable.containsAll(buffers)) {
            return false;
        }
        boolean mayBeHidden =
                kernel.tagAccess().anyNonPresent() && reachable.stream().anyMatch(DirectReferences::mayHideReferences);
        return !mayBeHidden;
    }

    /** Reports the leaks that the design finds itself, and then the leaks that the {@link LeakRule} finds. */
    @Override
    public void leakedTags(Consumer<String> report) {
        analysis.statics().requireUnchanged();
        statefulHooks.forEach(hooks -> hooks.leakedTags(report));
        LeakRule leakRule = analysis.leakRule();
        if (leakRule != null) {
            boolean trylockHasFailed = lockGuard().rules().hasBeenBusy();
            leakRule.reportLeaks(design, kernel, trylockHasFailed, report);
            // After a failed trylock the design may have deferred its frees, so leftovers prove nothing.
            if (!trylockHasFailed) {
                leakRule.fieldsWithUnexplainedObjects(design, kernel)
                        .forEach(field -> fieldsWithLeftovers.add(field.getName()));
            }
        }
    }

    /** The names of the {@code @Always} methods that fail in this state of the specification. */
    @Override
    public List<String> brokenInvariants(Machine machine) {
        return analysis.alwaysMethods().failing(design, machine);
    }

    /**
     * Whether each {@code @Sometimes} method holds in this state of the specification, by name.
     *
     * @throws Unsupported if a method does not return
     */
    @Override
    public Map<String, Boolean> conditionsReached(Machine machine) {
        try {
            return analysis.sometimesMethods().evaluate(design, machine);
        } catch (Throwable e) {
            throw recordFailureOutsideStep("a @Sometimes method", e);
        }
    }

    /**
     * Records a failure of a method that no step calls, and returns the exception that ends the search. The
     * recorded failure prevents a PASS even if the caller treats that exception as a skipped search.
     */
    private Unsupported recordFailureOutsideStep(String method, Throwable e) {
        String failure = method + " fails, " + ThrowSites.describe(CaughtExceptions.findRealFailure(e));
        failuresOutsideSteps.add(failure);
        return new Unsupported(design.getClass().getName() + ": " + failure);
    }

    /**
     * Whether the design's state is being saved in this kernel. That is false until the first {@link #save}, which
     * an exhaustive search calls at boot. Random tests never call {@code save}, so they also work for a design that
     * cannot be copied.
     */
    @Override
    public boolean canSave() {
        return copier != null;
    }

    private FieldCopier copier() {
        if (copier == null) {
            if (!design.canSave() && !ReflectedClasses.hasOnlyReadableFields(design.getClass())) {
                throw new Unsupported(design.getClass().getName()
                        + ": cannot copy a superclass from the JDK; implement canSave, save and load");
            }
            copier = new FieldCopier(
                    design, analysis.copiedFields(), kernel.tagAccess(), services, analysis.userClasses());
        }
        return copier;
    }

    /**
     * Returns the design's state as an array of longs (words), in three sections. First, each of the
     * {@link #statefulHooks} that can save itself contributes its length and its words. The copied fields follow.
     * Last comes the order in which locks were taken, for the detection of deadlocks.
     *
     * @throws Unsupported if the design has state that cannot be copied, such as a superclass from the JDK
     */
    @Override
    public long[] save() {
        HangDetector.resetBudget(kernel.geometry());
        LongArrayList words = new LongArrayList();
        try {
            for (DesignHooks hooks : statefulHooks) {
                if (hooks.canSave()) {
                    long[] saved = hooks.save();
                    words.add(saved.length);
                    words.addAll(saved);
                }
            }
        } catch (Throwable e) {
            throw recordFailureOutsideStep("save", e);
        }
        words.addAll(copier().save());
        return locks.save(words.toArray());
    }

    /**
     * Restores a state that {@link #save} has returned.
     *
     * @throws Unsupported if the design has state that cannot be copied, such as a superclass from the JDK
     */
    @Override
    public void load(long[] saved) {
        // Cut off the last section, which locks.load reads below.
        long[] words = LockOrderWords.designPart(saved);
        HangDetector.resetBudget(kernel.geometry());
        int offset = 0;
        try {
            for (DesignHooks hooks : statefulHooks) {
                if (hooks.canSave()) {
                    int length = (int) words[offset];
                    int end = offset + 1 + length;
                    hooks.load(Arrays.copyOfRange(words, offset + 1, end));
                    offset = end;
                }
            }
        } catch (Throwable e) {
            throw recordFailureOutsideStep("load", e);
        }
        copier().load(Arrays.copyOfRange(words, offset, words.length));
        locks.load(saved);
    }
}
