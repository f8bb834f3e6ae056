package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.inspect.graph.DirectReferences;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.QueryWatch;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * When no slot and no frame is in use, each field of the design has its value at boot. A field that differs is a
 * leftover. It is a leak only if {@link StaleTags} can show that, since a pool, a cache and a statistic differ too.
 */
final class LeakRule {
    private final Kernel kernel;
    private final DesignHooks design;
    private final DesignFields fields;
    private final long[] atBoot;
    private final @Nullable StaleTags staleTags;

    /** The design must have just booted. */
    LeakRule(Kernel kernel, DesignHooks design, DesignFields fields, boolean canShowStaleTags, QueryWatch watch) {
        this.kernel = kernel;
        this.design = design;
        this.fields = fields;
        this.atBoot = fields.state().stream()
                .mapToLong(field -> contents(design, field).value())
                .toArray();
        this.staleTags = canShowStaleTags && design instanceof ArchHooks store
                ? new StaleTags(store, kernel.geometry(), watch)
                : null;
    }

    /** Reports a leak that can be shown. Returns the leftovers that cannot be judged. */
    List<Field> check(Consumer<String> report) {
        boolean isEmpty = kernel.isEmpty();
        // Tags that are saved by slot are stale once swap is empty, which shows a leak at the step that causes it.
        boolean mayHaveStaleTags = staleTags != null
                && staleTags.areBySlot()
                && !kernel.tagAccess().buffers().mayNeedSavedTags();
        if (!isEmpty && !mayHaveStaleTags) {
            return List.of();
        }
        List<Field> leftovers = leftovers();
        String leak = leftovers.size() == 1 ? findStaleTags(leftovers.getFirst()) : null;
        if (leak != null) {
            report.accept(leak);
            return List.of();
        }
        leftovers.removeAll(fields.ownLeakCheck());
        return isEmpty ? leftovers : List.of();
    }

    private List<Field> leftovers() {
        List<Field> leftovers = new ArrayList<>();
        for (int i = 0; i < atBoot.length; i++) {
            ObjectHash now = contents(design, fields.state().get(i));
            if (now.value() != atBoot[i] || now.unreadable() != null) {
                leftovers.add(fields.state().get(i));
            }
        }
        return leftovers;
    }

    private @Nullable String findStaleTags(Field leftover) {
        boolean wasEmptyAtBoot = atBoot[fields.state().indexOf(leftover)] == 0;
        boolean canBeShown = wasEmptyAtBoot && !fields.readByLeakCheck().contains(leftover);
        return canBeShown && staleTags != null ? staleTags.findIn(leftover) : null;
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
