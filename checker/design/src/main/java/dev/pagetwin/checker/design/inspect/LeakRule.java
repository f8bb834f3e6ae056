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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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

    /** The hash at boot for each of {@link DesignFields#unreadInParts}. */
    private final Map<FieldChain, Long> partsAtBoot = new LinkedHashMap<>();

    private final @Nullable StaleTags staleTags;

    /** The design must have just booted. */
    LeakRule(Kernel kernel, DesignHooks design, DesignFields fields, boolean canShowStaleTags, QueryWatch watch) {
        this.kernel = kernel;
        this.design = design;
        this.fields = fields;
        this.atBoot = fields.state().stream()
                .mapToLong(field -> contents(design, field).value())
                .toArray();
        for (FieldChain field : fields.unreadInParts(design)) {
            partsAtBoot.put(field, field.contents(design).value());
        }
        this.staleTags = canShowStaleTags && design instanceof ArchHooks store
                ? new StaleTags(store, kernel.geometry(), watch)
                : null;
    }

    /** Reports a leak that can be shown. Returns the leftovers that cannot be judged. */
    List<FieldChain> check(Consumer<String> report) {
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
        return isEmpty ? unjudged(leftovers) : List.of();
    }

    private List<FieldChain> unjudged(List<Field> leftovers) {
        List<FieldChain> unjudged = new ArrayList<>();
        for (Field leftover : leftovers) {
            if (!fields.ownLeakCheck().contains(leftover)) {
                unjudged.add(FieldChain.of(leftover));
            }
        }
        partsAtBoot.forEach((field, hashAtBoot) -> {
            if (differs(field.contents(design), hashAtBoot)) {
                unjudged.add(field);
            }
        });
        return unjudged;
    }

    /** The fields that {@link #check} can return under this name. */
    List<FieldChain> fieldsNamed(String name) {
        return Stream.concat(fields.state().stream().map(FieldChain::of), partsAtBoot.keySet().stream())
                .filter(field -> field.name().equals(name))
                .toList();
    }

    private static boolean differs(ObjectHash now, long atBoot) {
        return now.value() != atBoot || now.unreadable() != null;
    }

    private List<Field> leftovers() {
        List<Field> leftovers = new ArrayList<>();
        for (int i = 0; i < atBoot.length; i++) {
            if (differs(contents(design, fields.state().get(i)), atBoot[i])) {
                leftovers.add(fields.state().get(i));
            }
        }
        return leftovers;
    }

    private @Nullable String findStaleTags(Field leftover) {
        boolean wasEmptyAtBoot = atBoot[fields.state().indexOf(leftover)] == 0;
        boolean canBeShown = wasEmptyAtBoot && !fields.queries().leakCheckReads(leftover);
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

    String describe(FieldChain leftover, FieldSnapshot boot) {
        String name = leftover.name();
        Class<?> unreadable = leftover.contents(design).unreadable();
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
