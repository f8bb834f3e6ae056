package dev.pagetwin.checker.linux.series.patch;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A patch series that has been applied. Each version of the kernel is an {@link Overlay} on the user's tree.
 *
 * @param description where the series comes from, such as {@code HEAD~3..HEAD}
 * @param changes the difference between the base and the kernel after the last patch
 * @param notes what the user must be told about the input, such as fuzz and mails that were left out
 */
public record Series(
        String description, Overlay base, List<Patch> patches, List<FileChange> changes, List<String> notes) {
    private enum LineEdit {
        ADDED,
        DELETED
    }

    public Series(String description, Overlay base, List<Patch> patches, List<FileChange> changes) {
        this(description, base, patches, changes, List.of());
    }

    /** {@code after} is the kernel with this patch and all earlier ones. */
    public record Patch(String subject, Overlay after) {}

    /** A missing file has the empty text. {@code onDisk} may be at any patch of the series, or at none. */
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
     * The numbers of a {@code diff -U0} hunk header, from 1. If a count is 0, that side's start is the line
     * <em>before</em> the change; {@link #oldFirst} and {@link #newFirst} hide this quirk.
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
     * Returns the patches, counted from 1, that may have made a hunk, much like {@code git blame}. It traces the
     * deleted lines, and {@code addedLinesToTrace}, which are numbered as in the patched file.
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
     * The patches that change the number of lines with this text. For a line that only moved, all that change the file.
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

    private List<String> linesAfterPatches(FileChange file, int applied) {
        Overlay version = applied == 0 ? base : patches.get(applied - 1).after();
        Overlay.Entry entry = version.files().get(file.path());
        // An overlay has no entry for a file that is the same as on disk.
        String text = entry == null ? file.onDisk() : entry.text();
        return text.lines().toList();
    }

    public String title() {
        if (patches.isEmpty()) {
            return "";
        }
        return patches.size() == 1 ? patches.getFirst().subject() : description;
    }

    public Series reversed() {
        List<FileChange> reversed = changes.stream().map(FileChange::reversed).toList();
        Patch revert = new Patch(description, /* after= */ base);
        return new Series(description, /* base= */ patched(), List.of(revert), reversed);
    }

    public Overlay patched() {
        return patches.isEmpty() ? base : patches.getLast().after();
    }
}
