package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.lines.LeakCheckCode;
import java.lang.reflect.Field;
import java.util.List;
import java.util.function.Consumer;

/**
 * Decides whether a design's own {@code leakedTags} method covers the fields in which {@link LeakRule} cannot find
 * leaks, and tells the author how to write that method if not.
 */
final class OwnLeakCheck {
    private final LeakCheckCode code;

    OwnLeakCheck(LeakCheckCode code) {
        this.code = code;
    }

    /**
     * Returns those of the given fields that the method does not cover.
     *
     * <p>A pool spans several fields, of which the method may need to read only one. So if it reads any of the fields
     * and can report something, it is trusted with all fields of its class and superclasses. Fields that a subclass
     * adds stay uncovered.
     */
    List<Field> uncoveredFields(Class<?> design, List<Field> fields) {
        if (!code.canReport() || fields.stream().map(Field::getName).noneMatch(code.fieldsRead()::contains)) {
            return fields;
        }
        try {
            Class<?> owner = design.getMethod("leakedTags", Consumer.class).getDeclaringClass();
            return fields.stream()
                    .filter(field -> !field.getDeclaringClass().isAssignableFrom(owner))
                    .toList();
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The lines that tell the author how to judge these fields. */
    static List<String> adviceWithTemplate(Class<?> design, String fields) {
        return """
                Here a leak looks like memory that is kept for reuse.
                Add this to %1$s, and count the entries in the field itself:

                    @Override
                    public void leakedTags(java.util.function.Consumer<String> report) {
                        int taken = ...;  // entries of %2$s that cannot be reused now
                        int needed = ...; // entries that pages need: ask env().slotFree(slot) or env().pte(mm, va)
                        if (taken > needed) report.accept((taken - needed) + " entries of %2$s");
                    }
                """.formatted(design.getSimpleName(), fields).lines().toList();
    }
}
