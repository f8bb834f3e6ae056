package dev.pagetwin.checker.linux.series.patch;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A patch series that has been applied, as {@link SeriesReader} returns it. Each version of the kernel is an
 * {@link Overlay}: the files in which it differs from the user's tree.
 *
 * @param patches the patches in order
 * @param description where it comes from, such as {@code HEAD~3..HEAD}
 * @param base the kernel before the first patch
 * @param changes the difference between the base and the kernel after the last patch
 * @param notes what the user must be told about the input, such as fuzz and mails that were left out
 */
public record Series(
        String description, Overlay base, List<Patch> patches, List<FileChange> changes, List<String> notes) {
    /** How a patch changes the number of copies of a line in a file. */
    private enum LineEdit {
        ADDED,
        DELETED
    }

    public Series(String description, Overlay base, List<Patch> patches, List<FileChange> changes) {
        this(description, base, patches, changes, List.of());
    }

    /** {@code after} is the kernel with this patch and all before it. */
    public record Patch(String subject, Overlay after) {}

    /** A changed file, with its whole text before and after; a missing file has the empty text. */
    public record FileChange(String path, String before, String after, List<Hunk> hunks) {
        private FileChange reversed() {
            return new FileChange(
                    path, after, before, hunks.stream().map(Hunk::reversed).toList());
        }
    }

    /**
     * A changed range, as {@code diff -U0} counts: lines count from 1. If a count is 0, its start is the line before
     * the insertion or deletion.
     */
    public record Hunk(int oldStart, int oldCount, int newStart, int newCount) {
        /** The first deleted line, or the line after an insertion. */
        public int oldFirst() {
            return oldCount == 0 ? oldStart + 1 : oldStart;
        }

        public int oldLast() {
            return oldFirst() + oldCount - 1;
        }

        /** The first added line, or the line after a deletion. */
        public int newFirst() {
            return newCount == 0 ? newStart + 1 : newStart;
        }

        public int newLast() {
            return newFirst() + newCount - 1;
        }

        private Hunk reversed() {
            return new Hunk(newStart, newCount, oldStart, oldCount);
        }
    }

    /**
     * Traces a hunk of the whole series back to the single patches that may have made it, much like {@code git blame}.
     * Returns their numbers, counted from 1.
     *
     * <p>Lines are compared by their text. A patch counts if it adds one of the given lines, or deletes one of the
     * hunk's old lines. A line that was only moved may come from any patch to the file.
     *
     * @param lineNumbers lines of the patched file, counted from 1; those outside the hunk are ignored
     */
    public Set<Integer> patchesThatMade(FileChange file, Hunk hunk, List<Integer> lineNumbers) {
        // The file's lines in the base, and after each patch.
        List<List<String>> versions = IntStream.rangeClosed(0, patches.size())
                .mapToObj(applied -> linesAfterPatches(file, applied))
                .toList();
        List<String> patched = versions.get(patches.size());
        Set<Integer> origins = new TreeSet<>();
        for (int number : lineNumbers) {
            if (hunk.newFirst() <= number && number <= Math.min(hunk.newLast(), patched.size())) {
                origins.addAll(originsOfLine(patched.get(number - 1), LineEdit.ADDED, versions));
            }
        }
        // Deleted lines without a letter or digit, such as a lone brace, are too common to trace.
        versions.get(0).stream()
                .skip(hunk.oldFirst() - 1)
                .limit(hunk.oldCount())
                .filter(line -> line.chars().anyMatch(Character::isLetterOrDigit))
                .forEach(line -> origins.addAll(originsOfLine(line, LineEdit.DELETED, versions)));
        return origins;
    }

    /**
     * Returns the patches that add or delete a line, or else all patches that change the file.
     *
     * @param versions the file's lines in the base, and after each patch
     */
    private static List<Integer> originsOfLine(String line, LineEdit edit, List<List<String>> versions) {
        List<Integer> editingFile = new ArrayList<>();
        List<Integer> editingLine = new ArrayList<>();
        for (int patch = 1; patch < versions.size(); patch++) {
            List<String> before = versions.get(patch - 1);
            List<String> after = versions.get(patch);
            if (!before.equals(after)) {
                editingFile.add(patch);
                int addedCopies = Collections.frequency(after, line) - Collections.frequency(before, line);
                boolean makesEdit = edit == LineEdit.ADDED ? addedCopies > 0 : addedCopies < 0;
                if (makesEdit) {
                    editingLine.add(patch);
                }
            }
        }
        return editingLine.isEmpty() ? editingFile : editingLine;
    }

    /** The lines of a file after the first {@code applied} patches. */
    private List<String> linesAfterPatches(FileChange file, int applied) {
        Overlay version = applied == 0 ? base : patches.get(applied - 1).after();
        Overlay.Entry entry = version.files().get(file.path());
        // An overlay has no entry for a file that is the same as on disk. If the base has no entry, the disk therefore
        // has the old text. Otherwise the disk is assumed to have the patched text.
        String onDisk = base.files().containsKey(file.path()) ? file.after() : file.before();
        return (entry == null ? onDisk : entry.text()).lines().toList();
    }

    /**
     * A name for headings: the subject of the only patch, or else where the series comes from. Empty without patches.
     */
    public String title() {
        if (patches.isEmpty()) {
            return "";
        }
        return patches.size() == 1 ? patches.get(0).subject() : description;
    }

    /** One patch that takes the whole series back. */
    public Series reversed() {
        List<FileChange> reversed = changes.stream().map(FileChange::reversed).toList();
        return new Series(description, patched(), List.of(new Patch(description, base)), reversed);
    }

    /** The kernel after the last patch. */
    public Overlay patched() {
        return patches.isEmpty() ? base : patches.get(patches.size() - 1).after();
    }
}
