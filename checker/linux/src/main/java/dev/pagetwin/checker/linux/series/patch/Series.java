package dev.pagetwin.checker.linux.series.patch;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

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
     * Whether the patch with this index, from 0, had a part in a hunk of the whole series. It is judged by text: the
     * patch changed how often the longest line of the hunk occurs in the file.
     */
    public boolean comesFrom(int index, FileChange file, Hunk hunk) {
        return Stream.concat(
                        file.before().lines().skip(hunk.oldFirst() - 1).limit(hunk.oldCount()),
                        file.after().lines().skip(hunk.newFirst() - 1).limit(hunk.newCount()))
                .max(Comparator.comparing(line -> line.strip().length()))
                .filter(line -> occurrences(line, file, index) != occurrences(line, file, index + 1))
                .isPresent();
    }

    /** Counts a line in a file after the first {@code applied} patches. */
    private long occurrences(String line, FileChange file, int applied) {
        Overlay.Entry entry =
                (applied == 0 ? base : patches.get(applied - 1).after()).files().get(file.path());
        // An overlay leaves out what equals the user's tree, which is at one end of the series.
        String onDisk = base.files().containsKey(file.path()) ? file.after() : file.before();
        String text = entry == null ? onDisk : entry.text();
        return text.lines().filter(line::equals).count();
    }

    /** A name for headings: the subject of the only patch, or else where the series comes from. Empty without patches. */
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
