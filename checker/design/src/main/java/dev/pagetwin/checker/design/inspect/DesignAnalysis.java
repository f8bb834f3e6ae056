package dev.pagetwin.checker.design.inspect;

import java.lang.reflect.Field;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What the {@link Inspector} has found out about the class of a design. All instances of the design share it.
 *
 * @param statics detects a change of a static field, which all instances would share
 * @param userClasses the design's and its libraries' classes that were loaded by the end of the analysis, sorted
 * @param alwaysMethods the design's invariants
 * @param sometimesMethods the design's conditions that some run should reach
 * @param copiedFields the fields that pagetwin copies by reflection, because the design's own {@code save} does not
 *     cover them
 * @param leakRule null if the design has no hooks for saving tags, or was loaded without learning about leaks
 */
record DesignAnalysis(
        StaticStateCheck statics,
        List<Class<?>> userClasses,
        PropertyMethods alwaysMethods,
        PropertyMethods sometimesMethods,
        List<Field> copiedFields,
        @Nullable LeakRule leakRule) {}
