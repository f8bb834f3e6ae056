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
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Wraps one instance of a user's design (the implementation under test) in a booted kernel. {@link Inspector#attach}
 * creates it. Through this wrapper, pagetwin does three things:
 *
 * <ul>
 *   <li>It looks for memory leaks in the design.
 *   <li>It calls the design's {@code @Always} methods, which must hold after every step, and its {@code @Sometimes}
 *       methods, which must hold after at least one step.
 *   <li>It saves and loads the design's state, so that an exhaustive search can return to an earlier state.
 * </ul>
 */
final class InspectedDesign implements DesignHooks, OwnProperties {
    /** What is known about the design's class. All instances of the design share it. */
    private final DesignAnalysis analysis;

    /**
     * Collects the name of each field that still holds objects after all pages are freed, if it is unknown whether
     * those objects are leaked. The {@link Inspector} reports these fields after the run.
     */
    private final Set<String> fieldsWithLeftovers;

    /** Collects a message for each failure of the design outside any kernel step, such as in its {@code save}. */
    private final Set<String> failuresOutsideSteps;

    private final Kernel kernel;
    private final DesignHooks design;
    /** The kernel's objects to which the design may refer. They are not copied with the design. */
    private final List<Object> services;

    /** The design, followed by pagetwin's built-in hooks for saving tags if the design has none of its own. */
    private final List<DesignHooks> designAndTagHooks;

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
        this.designAndTagHooks = design instanceof ArchHooks ? List.of(design) : List.of(design, kernel.designState());
        this.locks = new DesignLocks(design, analysis.userClasses());
    }

    @Override
    public JavaLocks lockGuard() {
        return locks.tracker();
    }

    /**
     * Whether the design has lost one of its tag buffers, the memory that it has allocated for saved tags. As in
     * kmemleak, a buffer is lost if no field leads to it.
     *
     * <p>The design may have an object that reflection cannot search, and the buffer may be inside that object. Such a
     * design gets the benefit of the doubt while a page is swapped out or migrating. At any other time, it needs no
     * buffer, and a buffer that cannot be found counts as lost.
     */
    boolean hasLostAnyBuffer(Set<byte[]> buffers) {
        Set<Object> reachable = ObjectGraph.identitySet();
        ReflectedClasses.fields(design.getClass())
                .forEach(field -> ObjectGraph.walk(design, field, (_, object) -> reachable.add(object)));
        if (reachable.containsAll(buffers)) {
            return false;
        }
        boolean mayBeHidden = kernel.tagAccess().buffers().mayNeedSavedTags()
                && reachable.stream().anyMatch(DirectReferences::mayHideReferences);
        return !mayBeHidden;
    }

    /**
     * Reports the leaks that the design finds itself, and then those that the {@link LeakRule} finds by counting the
     * Java objects in the design's fields. Also refuses the design if one of its static fields has changed.
     */
    @Override
    public void leakedTags(Consumer<String> report) {
        analysis.statics().requireUnchanged();
        designAndTagHooks.forEach(hooks -> hooks.leakedTags(report));
        LeakRule leakRule = analysis.leakRule();
        if (leakRule == null) {
            return;
        }
        boolean trylockHasFailed = lockGuard().rules().hasTrylockFailed();
        leakRule.reportLeaks(design, kernel, trylockHasFailed, report);
        // After a failed trylock the design may have deferred its frees, so leftovers are normal.
        if (!trylockHasFailed) {
            for (Field field : leakRule.findFieldsWithLeftovers(design, kernel)) {
                fieldsWithLeftovers.add(field.getName());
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
     * @throws Unsupported if a method throws or hangs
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
     * Records that a method of the design has failed outside any kernel step, so that the design cannot get a PASS.
     * Returns the exception that ends the search, which on its own might count only as a skip.
     */
    private Unsupported recordFailureOutsideStep(String method, Throwable e) {
        String failure = method + " fails, " + ThrowSites.describe(CaughtExceptions.findRealFailure(e));
        failuresOutsideSteps.add(failure);
        return new Unsupported(design.getClass().getName() + ": " + failure);
    }

    /**
     * Whether snapshots are in use in this kernel: true once {@link #save} or {@link #load} has been called. An
     * exhaustive search calls {@code save} right after boot. A random test never does, and so also works for a design
     * that cannot be copied.
     */
    @Override
    public boolean canSave() {
        return copier != null;
    }

    /**
     * Returns the design's state as an array of longs (words). It has three sections:
     *
     * <ol>
     *   <li>what the hooks save themselves, in their own {@code save} methods;
     *   <li>the remaining fields, which the {@link #copier} copies;
     *   <li>the orders in which locks were taken, for the detection of deadlocks.
     * </ol>
     *
     * @throws Unsupported if the design has state that cannot be copied, such as a superclass from the JDK
     */
    @Override
    public long[] save() {
        // Give the design's code a new budget of work. Code that exceeds the budget counts as hung.
        HangDetector.resetBudget(kernel.geometry());
        LongArrayList words = callOwnSaveMethods();
        words.addAll(copier().save());
        return locks.save(words.toArray());
    }

    /** Returns the first section: for each object that can save itself, the number of its words and then the words. */
    private LongArrayList callOwnSaveMethods() {
        LongArrayList words = new LongArrayList();
        try {
            for (DesignHooks hooks : designAndTagHooks) {
                if (hooks.canSave()) {
                    long[] saved = hooks.save();
                    words.add(saved.length);
                    words.addAll(saved);
                }
            }
        } catch (Throwable e) {
            throw recordFailureOutsideStep("save", e);
        }
        return words;
    }

    /**
     * Restores a state that {@link #save} has returned.
     *
     * @throws Unsupported if the design has state that cannot be copied, such as a superclass from the JDK
     */
    @Override
    public void load(long[] saved) {
        long[] withoutLockOrders = LockOrderWords.withoutOrders(saved);
        HangDetector.resetBudget(kernel.geometry());
        long[] copiedFields = callOwnLoadMethods(withoutLockOrders);
        copier().load(copiedFields);
        locks.load(saved);
    }

    /** Loads the first section, and returns the words after it. */
    private long[] callOwnLoadMethods(long[] words) {
        int offset = 0;
        try {
            for (DesignHooks hooks : designAndTagHooks) {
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
        return Arrays.copyOfRange(words, offset, words.length);
    }

    /** Returns the copier, which is created on first use. */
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
}
