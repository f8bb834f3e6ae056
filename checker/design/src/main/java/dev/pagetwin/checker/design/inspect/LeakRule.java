package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.inspect.graph.ObjectHash;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.impl.arch.DesignHooks;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * When no slot and no frame is in use, each field of the design has its value at boot. A field that differs is a
 * leftover. It is a leak only if {@link StaleTags} can show that, since a pool, a cache and a statistic differ too.
 */
final class LeakRule {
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
