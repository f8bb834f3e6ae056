package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph;
import dev.pagetwin.checker.design.inspect.graph.ReflectedClasses;
import dev.pagetwin.checker.design.lines.LineCoverage;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.QueryWatch;
import dev.pagetwin.impl.arch.ArchHooks;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Shows that a design's only leftover holds saved tags which nothing will free. That is so if all of this holds:
 *
 * <ul>
 *   <li>The design allocates memory, and so is no table of fixed size.
 *   <li>It would still restore the tags, although their page is gone.
 *   <li>The field is a plain table, with no place to note that an entry is dead.
 *   <li>The design cannot find dead entries later, or evict them. It asks neither the kernel nor for a table's size.
 * </ul>
 */
final class StaleTags {
    private static final String ALLOCATIONS = "(allocTagBuffer|allocateTagStorage)\\(.*";
    private static final String WAYS_TO_SWEEP = "(slotFree|slotHasCache|fileSwapped|pte|size)\\(.*";
    private static final int ENTRIES_NAMED = 4;

    private final ArchHooks design;
    private final Geometry geometry;
    private final QueryWatch watch;

    /** Such a design says "all zero" in place of "no tags", so only other tags show an entry. */
    private final boolean hasTagsAtBoot;

    private final List<String> entries = new ArrayList<>();
    private boolean isPlainTable;

    /** The design must have just booted. */
    StaleTags(ArchHooks design, Geometry geometry, QueryWatch watch) {
        this.design = design;
        this.geometry = geometry;
        this.watch = watch;
        this.hasTagsAtBoot = ask(watch, () -> design.expectedTags(0, 0, 0, new byte[geometry.granules()]));
    }

    static boolean canBeShownIn(LineCoverage bytecode) {
        return bytecode.hooksMayCall(ALLOCATIONS) && !bytecode.hooksMayCall(WAYS_TO_SWEEP);
    }

    boolean areBySlot() {
        return !design.savesAtUnmap();
    }

    /** Names the leaked entries, such as {@code saved[3], saved[7]}. Null if they may be no leak. */
    @Nullable
    String findIn(Field leftover) {
        entries.clear();
        isPlainTable = true;
        FieldPaths.walk(design, leftover, (path, object) -> visit(path.text(), object, leftover));
        if (!isPlainTable || entries.isEmpty() || !wouldRestoreAny()) {
            return null;
        }
        entries.sort(FieldPaths.ORDER);
        return Phrases.first(ENTRIES_NAMED, entries);
    }

    /** Returns whether the object is a table, whose entries must be visited too. */
    private boolean visit(String path, Object object, Field leftover) {
        if (object instanceof Object[] cells) {
            // A full array may have been filled in advance, and one of keyed entries may be a cache.
            isPlainTable &= object instanceof byte[][]
                    && Stream.of(cells).anyMatch(cell -> cell == null || ObjectGraph.isEmptyPlaceholder(cell));
            return true;
        }
        if (FieldPaths.isTable(object) || object instanceof List) {
            // Inside the manager, a design has the loader of its test.
            boolean isBesideDesign =
                    object.getClass().getProtectionDomain() == design.getClass().getProtectionDomain();
            isPlainTable &= !ReflectedClasses.isUserClass(object.getClass()) && !isBesideDesign;
            return true;
        }
        if (!ObjectGraph.isEmptyPlaceholder(object)) {
            isPlainTable &= !path.equals(leftover.getName()) && (isValue(object) || isFixedEntry(object));
            entries.add(ObjectText.isDescribedByFields(object) ? path + " = " + ObjectText.of(object) : path);
        }
        return false;
    }

    private static boolean isValue(@Nullable Object object) {
        return object == null
                || object instanceof Integer
                || object instanceof Long
                || object instanceof String
                || ObjectText.isPrimitiveArray(object);
    }

    private static boolean isFixedEntry(Object entry) {
        return ObjectText.isDescribedByFields(entry)
                && ReflectedClasses.fields(entry.getClass()).stream()
                        .allMatch(field -> field.getType().isPrimitive()
                                ? Modifier.isFinal(field.getModifiers())
                                : isValue(ReflectedClasses.read(field, entry)));
    }

    private boolean wouldRestoreAny() {
        if (areBySlot()) {
            return IntStream.range(0, geometry.slots())
                    .anyMatch(slot -> hasTags(out -> design.expectedTags(0, 0, slot, out)));
        }
        int vas = geometry.vas();
        return IntStream.range(0, geometry.mms() * vas)
                        .anyMatch(pte -> hasTags(out -> design.expectedTags(pte / vas, pte % vas, 0, out)))
                || IntStream.range(0, geometry.offsets())
                        .anyMatch(offset -> hasTags(out -> design.expectedFileTags(offset, 0, out)));
    }

    private boolean hasTags(Predicate<byte[]> query) {
        byte[] tags = new byte[geometry.granules()];
        return ask(watch, () -> query.test(tags)) && !(hasTagsAtBoot && Arrays.equals(tags, new byte[tags.length]));
    }

    private static boolean ask(QueryWatch watch, BooleanSupplier query) {
        try {
            watch.before();
            boolean hasTags = query.getAsBoolean();
            watch.after("expectedTags");
            return hasTags;
        } catch (Throwable e) {
            // A design need not answer for a page that does not exist. This still throws for a limit of pagetwin.
            CaughtExceptions.findRealFailure(e);
            return false;
        }
    }
}
