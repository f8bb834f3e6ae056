package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.guard.JavaLocks;
import dev.pagetwin.checker.design.inspect.copy.FieldCopier;
import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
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
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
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
    private final LeakRule leakRule;
    private final @Nullable StaleTags staleTags;
    private final QueryWatch watch;

    /** Null unless a leftover counts as a leak, in the search for a run that shows one. */
    private final @Nullable FieldSnapshot atBoot;

    /** Lazy: a random test takes no snapshot, and so works for a design that cannot be copied. */
    private @MonotonicNonNull DesignSnapshots snapshots;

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
        this.leakRule = new LeakRule(design, inspector.fields);
        this.watch = watch;
        this.staleTags = inspector.canShowStaleTags && design instanceof ArchHooks store
                ? new StaleTags(store, kernel.geometry(), watch)
                : null;
        this.atBoot = failsOnLeftovers ? FieldSnapshot.take(design) : null;
    }

    DesignHooks design() {
        return design;
    }

    @Override
    public JavaLocks lockGuard() {
        return locks.tracker();
    }

    /**
     * As in kmemleak, a buffer is lost if no field leads to it. It may be inside an object that reflection cannot
     * search, so such a design gets the benefit of the doubt while a page is swapped out or migrating.
     */
    boolean hasLostAnyBuffer(Set<byte[]> buffers) {
        Set<Object> reachable = ObjectGraph.identitySet();
        ReflectedClasses.fields(design.getClass()).forEach(field -> ObjectGraph.walk(design, field, reachable::add));
        if (reachable.containsAll(buffers)) {
            return false;
        }
        boolean mayBeHidden = kernel.tagAccess().buffers().mayNeedSavedTags()
                && reachable.stream().anyMatch(DirectReferences::mayHideReferences);
        return !mayBeHidden;
    }

    @Override
    public void leakedTags(Consumer<String> report) {
        inspector.statics.requireUnchanged();
        if (inspector.hasLeakedTags) {
            watch.before();
            design.leakedTags(report);
            watch.after("leakedTags");
        }
        if (builtInStore != null) {
            builtInStore.leakedTags(report);
        }
        boolean isEmpty = kernel.isEmpty();
        // Tags that are saved by slot are stale once swap is empty, which shows a leak at the step that causes it.
        if (isEmpty
                || staleTags != null
                        && staleTags.areBySlot()
                        && !kernel.tagAccess().buffers().mayNeedSavedTags()) {
            List<Field> leftovers = leakRule.leftovers();
            String leak = leftovers.size() == 1 ? findStaleTags(leftovers.getFirst()) : null;
            if (leak != null) {
                report.accept(leak);
            } else if (isEmpty) {
                record(leftovers, report);
            }
        }
    }

    private void record(List<Field> leftovers, Consumer<String> report) {
        leftovers.removeAll(inspector.fields.ownLeakCheck());
        for (Field leftover : leftovers) {
            if (atBoot == null) {
                inspector.fieldsWithLeftovers().add(leftover.getName());
            } else if (inspector.fieldsWithLeftovers().contains(leftover.getName())) {
                report.accept(leakRule.describe(leftover, atBoot));
            }
        }
    }

    private @Nullable String findStaleTags(Field leftover) {
        boolean canBeShown = leakRule.wasEmptyAtBoot(leftover)
                && !inspector.fields.readByLeakCheck().contains(leftover);
        return canBeShown && staleTags != null ? staleTags.findIn(leftover) : null;
    }

    @Override
    public boolean hasLeftovers() {
        return !inspector.fieldsWithLeftovers().isEmpty();
    }

    @Override
    public List<String> brokenInvariants(Machine machine) {
        List<String> broken = new ArrayList<>();
        inspector.always.evaluate(design, machine, watch).forEach((name, holds) -> {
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
            return inspector.sometimes.evaluate(design, machine, watch);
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

    /**
     * When no slot and no frame is in use, each field of the design has its value at boot. A field that differs is a
     * leftover. It is a leak only if {@link StaleTags} can show that, since a pool, a cache and a statistic differ too.
     */
    private static final class LeakRule {
        private final DesignHooks design;
        private final DesignFields fields;
        private final long[] atBoot;

        LeakRule(DesignHooks design, DesignFields fields) {
            this.design = design;
            this.fields = fields;
            this.atBoot = fields.state().stream()
                    .mapToLong(field -> contents(design, field).value())
                    .toArray();
        }

        List<Field> leftovers() {
            List<Field> leftovers = new ArrayList<>();
            for (int i = 0; i < atBoot.length; i++) {
                ObjectHash now = contents(design, fields.state().get(i));
                if (now.value() != atBoot[i] || now.unreadable() != null) {
                    leftovers.add(fields.state().get(i));
                }
            }
            return leftovers;
        }

        boolean wasEmptyAtBoot(Field field) {
            return atBoot[fields.state().indexOf(field)] == 0;
        }

        String describe(Field leftover, FieldSnapshot boot) {
            String name = leftover.getName();
            Class<?> unreadable = contents(design, leftover).unreadable();
            if (unreadable != null) {
                return name + ": holds a " + unreadable.getName() + ", which pagetwin cannot look into";
            }
            Pattern withinField = Pattern.compile(Pattern.quote(name) + "([.\\[{].*)?");
            List<String> changes = FieldSnapshot.take(design).changesSince(boot).stream()
                    .filter(change -> withinField.matcher(change.field()).matches())
                    .map(change -> change.field() + ": " + change.before() + " -> " + change.after())
                    .toList();
            return changes.isEmpty() ? name + ": has other contents" : Phrases.first(3, changes);
        }

        private static ObjectHash contents(Object design, Field field) {
            return ObjectHash.ofContents(ReflectedClasses.read(field, design), design);
        }
    }
}
