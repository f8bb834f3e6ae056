package dev.pagetwin.checker.linux.series.patch;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A patch series, applied.
 *
 * @param description where it comes from, such as {@code HEAD~3..HEAD}
 * @param base the kernel before the first patch
 * @param changes the difference between the base and the kernel after the last patch
 * @param notes what the user must be told about the input, such as fuzz and mails that were left out
 */
public record Series(
        String description, Overlay base, List<Patch> patches, List<FileChange> changes, List<String> notes) {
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

    /** A changed range, as {@code diff -U0} counts: lines from 1, and an empty side starts at the line before it. */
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
     * The patches, counted from 1, from which some lines of a hunk may come. It is judged by text: a patch has added
     * such a line to the file, or deleted one of the hunk's old lines. A line that was only moved may come from any
     * patch to the file.
     *
     * @param numbers lines of the patched file, counted from 1; those outside the hunk are ignored
     */
    public Set<Integer> origins(FileChange file, Hunk hunk, List<Integer> numbers) {
        List<List<String>> versions = IntStream.rangeClosed(0, patches.size())
                .mapToObj(applied -> lines(file, applied))
                .toList();
        List<String> patched = versions.get(patches.size());
        Set<Integer> origins = new TreeSet<>();
        for (int number : numbers) {
            if (hunk.newFirst() <= number && number <= Math.min(hunk.newLast(), patched.size())) {
                origins.addAll(originsOfLine(patched.get(number - 1), 1, versions));
            }
        }
        versions.get(0).stream()
                .skip(hunk.oldFirst() - 1)
                .limit(hunk.oldCount())
                .filter(line -> line.chars().anyMatch(Character::isLetterOrDigit))
                .forEach(line -> origins.addAll(originsOfLine(line, -1, versions)));
        return origins;
    }

    /** {@code sign} is 1 for an added line, and -1 for a deleted one. */
    private static List<Integer> originsOfLine(String line, int sign, List<List<String>> versions) {
        List<Integer> editingFile = new ArrayList<>();
        List<Integer> editingLine = new ArrayList<>();
        for (int patch = 1; patch < versions.size(); patch++) {
            List<String> before = versions.get(patch - 1);
            List<String> after = versions.get(patch);
            if (!before.equals(after)) {
                editingFile.add(patch);
                if (Integer.signum(Collections.frequency(after, line) - Collections.frequency(before, line)) == sign) {
                    editingLine.add(patch);
                }
            }
        }
        return editingLine.isEmpty() ? editingFile : editingLine;
    }

    /** The lines of a file after the first {@code applied} patches. */
    private List<String> lines(FileChange file, int applied) {
        Overlay.Entry entry =
                (applied == 0 ? base : patches.get(applied - 1).after()).files().get(file.path());
        // An overlay leaves out what equals the user's tree, which is at one end of the series.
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
