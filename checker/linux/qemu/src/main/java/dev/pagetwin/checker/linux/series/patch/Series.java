package dev.pagetwin.checker.linux.series.patch;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A patch series that has been applied, as {@link SeriesReader} returns it. Each version of the kernel is an
 * {@link Overlay}: the files in which that version differs from the user's tree on disk.
 *
 * @param description where the series comes from, such as {@code HEAD~3..HEAD}
 * @param base the kernel before the first patch
 * @param patches the patches in order
 * @param changes the difference between the base and the kernel after the last patch
 * @param notes what the user must be told about the input, such as fuzz and mails that were left out
 */
public record Series(
        String description, Overlay base, List<Patch> patches, List<FileChange> changes, List<String> notes) {
    /** What a patch does to a line of text. */
    private enum LineEdit {
        ADDED,
        DELETED
    }

    public Series(String description, Overlay base, List<Patch> patches, List<FileChange> changes) {
        this(description, base, patches, changes, List.of());
    }

    /** One patch. {@code after} is the kernel once this patch and all earlier patches are applied. */
    public record Patch(String subject, Overlay after) {}

    /**
     * A changed file, with its whole text before and after; a missing file has the empty text.
     *
     * @param onDisk the text in the user's tree, which may be at any patch of the series, or at none of them
     */
    public record FileChange(String path, String before, String after, String onDisk, List<Hunk> hunks) {
        private FileChange reversed() {
            return new FileChange(
                    path,
                    after,
                    before,
                    onDisk,
                    hunks.stream().map(Hunk::reversed).toList());
        }
    }

    /**
     * A changed range of lines, with the numbers that {@code diff -U0} prints in a hunk header. Lines count from 1.
     *
     * <p>The header has a quirk: if a count is 0, the start on that side is the line <em>before</em> the change. For
     * example, {@code @@ -7,0 +8,2 @@} inserts two lines after the old line 7. The methods {@link #oldFirst} and
     * {@link #newFirst} hide that quirk: here both return 8.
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
     * Finds the patches that may have made a hunk, much like {@code git blame}. Returns their numbers, counted from 1.
     *
     * <p>The caller chooses which of the hunk's added lines to trace, such as those that a test has run. The hunk's
     * deleted lines are traced too, except those without a letter or digit.
     *
     * @param hunk a hunk of {@code file}, and so part of the combined diff of all patches
     * @param addedLinesToTrace line numbers in the patched file, counted from 1; lines outside the hunk are ignored
     */
    public Set<Integer> patchesThatMade(FileChange file, Hunk hunk, List<Integer> addedLinesToTrace) {
        // The file's lines in the base, and after each patch.
        List<List<String>> history = IntStream.rangeClosed(0, patches.size())
                .mapToObj(applied -> linesAfterPatches(file, applied))
                .toList();
        List<String> patched = history.get(patches.size());
        Set<Integer> origins = new TreeSet<>();
        for (int number : addedLinesToTrace) {
            if (hunk.newFirst() <= number && number <= Math.min(hunk.newLast(), patched.size())) {
                origins.addAll(originsOfLine(patched.get(number - 1), LineEdit.ADDED, history));
            }
        }
        // Deleted lines without a letter or digit, such as a lone brace, are too common to trace.
        history.get(0).stream()
                .skip(hunk.oldFirst() - 1)
                .limit(hunk.oldCount())
                .filter(line -> line.chars().anyMatch(Character::isLetterOrDigit))
                .forEach(line -> origins.addAll(originsOfLine(line, LineEdit.DELETED, history)));
        return origins;
    }

    /**
     * Returns the numbers of the patches that make this edit to a line: they raise (ADDED) or lower (DELETED) the
     * number of lines with this text. If the line was only moved, no patch does. Then all patches that change the file
     * are returned.
     *
     * @param history the file's lines in the base, and after each patch
     */
    private static List<Integer> originsOfLine(String line, LineEdit edit, List<List<String>> history) {
        List<Integer> editingFile = new ArrayList<>();
        List<Integer> editingLine = new ArrayList<>();
        for (int patch = 1; patch < history.size(); patch++) {
            List<String> before = history.get(patch - 1);
            List<String> after = history.get(patch);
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
        // An overlay has no entry for a file that is the same as on disk.
        String text = entry == null ? file.onDisk() : entry.text();
        return text.lines().toList();
    }

    /**
     * A name for headings: the subject of the only patch, or else where the series comes from. Empty without patches.
     */
    public String title() {
        if (patches.isEmpty()) {
            return "";
        }
        return patches.size() == 1 ? patches.getFirst().subject() : description;
    }

    /** Returns the series that reverts this series in a single patch. Its base is the patched kernel. */
    public Series reversed() {
        List<FileChange> reversed = changes.stream().map(FileChange::reversed).toList();
        Patch revert = new Patch(description, /* after= */ base);
        return new Series(description, /* base= */ patched(), List.of(revert), reversed);
    }

    /** The kernel after the last patch. */
    public Overlay patched() {
        return patches.isEmpty() ? base : patches.getLast().after();
    }
}
