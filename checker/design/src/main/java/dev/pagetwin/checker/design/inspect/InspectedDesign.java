package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.design.inspect.copy.FieldCopier;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.LockOrderWords;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.checker.model.twin.OwnProperties;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.QueryWatch;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.spec.Machine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/** One instance of a user's design in a booted kernel, as the checker sees it: its leaks, properties and snapshots. */
final class InspectedDesign implements DesignHooks, OwnProperties {
    private final Inspector inspector;
    private final Kernel kernel;
    private final DesignHooks design;

    /** The kernel's objects to which the design may refer. They are not copied with it. */
    private final List<Object> services;

    private final @Nullable DesignHooks builtInStore;

    private final DesignLocks locks;
    final LeakRule leakRule;
    private final QueryWatch watch;

    /** Null unless a leftover counts as a leak, in the search for a run that shows one. */
    private final @Nullable FieldSnapshot atBoot;

    /** Lazy: a random test takes no snapshot, and so works for a design that cannot be copied. */
    private @MonotonicNonNull DesignSnapshots snapshots;

    /** An exhaustive search jumps between states, and does not restore the {@code @Scratch} fields. */
    private boolean isScratchValid = true;

    InspectedDesign(
            Inspector inspector,
            Kernel kernel,
            DesignHooks design,
            List<Object> services,
            QueryWatch watch,
            boolean failsOnLeftovers) {
        this.inspector = inspector;
        this.kernel = kernel;
        this.design = design;
        this.services = services;
        this.builtInStore = design instanceof ArchHooks ? null : kernel.designState();
        this.locks = new DesignLocks(design, inspector.userClasses);
        this.leakRule = new LeakRule(kernel, design, inspector.fields, inspector.canShowStaleTags, watch);
        this.watch = watch;
        this.atBoot = failsOnLeftovers ? FieldSnapshot.take(design) : null;
    }

    DesignHooks design() {
        return design;
    }

    @Override
    public JavaLocks lockGuard() {
        return locks.tracker();
    }

    @Override
    public void leakedTags(Consumer<String> report) {
        inspector.statics.requireUnchanged();
        List<String> leaks = new ArrayList<>();
        if (inspector.hasLeakedTags && (isScratchValid || inspector.scratchReadByLeakCheck.isEmpty())) {
            watch.before();
            design.leakedTags(leaks::add);
            watch.after("leakedTags");
        }
        leaks.forEach(report);
        if (builtInStore != null) {
            builtInStore.leakedTags(report);
        }
        List<FieldChain> leftovers = leakRule.check(report);
        if (!leaks.isEmpty()) {
            // The leak explains the leftovers, such as a count of the leaked entries.
            return;
        }
        for (FieldChain leftover : leftovers) {
            if (atBoot == null) {
                inspector.fieldsWithLeftovers().add(leftover.name());
            } else if (inspector.fieldsWithLeftovers().contains(leftover.name())) {
                report.accept(leakRule.describe(leftover, atBoot));
            }
        }
    }

    @Override
    public void revisitStates(Runnable work) {
        boolean wasValid = isScratchValid;
        work.run();
        isScratchValid = wasValid;
    }

    @Override
    public boolean hasLeftovers() {
        return !inspector.fieldsWithLeftovers().isEmpty();
    }

    @Override
    public List<String> brokenInvariants(Machine machine) {
        List<String> broken = new ArrayList<>();
        inspector.always.evaluate(design, machine, watch, isScratchValid).forEach((name, holds) -> {
            if (!holds) {
                broken.add(name);
            }
        });
        return broken;
    }

    /** @throws Unsupported if a method throws or hangs */
    @Override
    public Map<String, Boolean> conditionsReached(Machine machine) {
        try {
            return inspector.sometimes.evaluate(design, machine, watch, isScratchValid);
        } catch (Throwable e) {
            throw inspector.refuse(
                    "a @Sometimes method fails, " + ThrowSites.describe(CaughtExceptions.findRealFailure(e)));
        }
    }

    @Override
    public boolean canSave() {
        return snapshots != null;
    }

    /**
     * Returns the number of words of the built-in store, those, the design's, and the orders of its locks.
     *
     * @throws Unsupported if the design has state that cannot be copied
     */
    @Override
    public long[] save() {
        HangDetector.resetBudget(kernel.geometry());
        long[] store = builtInStore == null ? new long[0] : builtInStore.save();
        LongArrayList words = LongArrayList.newListWith(store.length);
        words.addAll(store);
        words.addAll(snapshots().save());
        return locks.save(words.toArray());
    }

    /** @throws Unsupported if the design has state that cannot be copied */
    @Override
    public void load(long[] saved) {
        HangDetector.resetBudget(kernel.geometry());
        isScratchValid = false;
        long[] words = LockOrderWords.withoutOrders(saved);
        int designAt = 1 + (int) words[0];
        if (builtInStore != null) {
            builtInStore.load(Arrays.copyOfRange(words, 1, designAt));
        }
        snapshots().load(Arrays.copyOfRange(words, designAt, words.length));
        locks.load(saved);
    }

    @Override
    public void countFieldValues() {
        inspector.values.add(design);
    }

    private DesignSnapshots snapshots() {
        if (snapshots == null) {
            snapshots = new DesignSnapshots(
                    design,
                    fields -> new FieldCopier(design, fields, kernel.tagAccess(), services, inspector.userClasses),
                    inspector::refuse);
        }
        return snapshots;
    }
}
