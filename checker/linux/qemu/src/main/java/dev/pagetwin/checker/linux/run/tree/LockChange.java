package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A locking call on a line that a series adds or deletes. Only names are examined, so a patch that moves code under a
 * lock is not noticed.
 */
record LockChange(String path, String function) {

    private static final Pattern CALL = Pattern.compile("\\b(\\w+)\\s*\\(");

    /**
     * Keywords, and then whole names. Underscores must set a keyword off, so that {@code mlock_folio} does not match.
     */
    private static final Pattern LOCKING = Pattern.compile(
            "(\\w*_)?((un|try|re|seq|sequn)?lock|lockdep|downgrade|(down|up|vma_start|vma_end)_(read|write)"
                    + "|seqcount|mmu_notifier_invalidate|fs_reclaim|memalloc_no(fs|io)|(irq|bh)_(save|restore|enable|disable))(_\\w*)?"
                    + "|(scoped_)?(cond_)?guard|up|down(_(interruptible|killable|timeout))?");

    private static final String ENDS_WITHIN_ARGUMENTS = ".*[,(]\\s*";

    static @Nullable LockChange firstIn(List<Series.FileChange> changes) {
        for (Series.FileChange file : changes) {
            if (file.path().startsWith("tools/") || !file.path().matches(".*\\.[ch]")) {
                continue;
            }
            Matcher call = CALL.matcher(changedCode(file));
            while (call.find()) {
                String function = String.valueOf(call.group(1));
                if (LOCKING.matcher(function).matches()) {
                    return new LockChange(file.path(), function);
                }
            }
        }
        return null;
    }

    private static String changedCode(Series.FileChange file) {
        List<String> before = codeLines(file.before());
        List<String> after = codeLines(file.after());
        List<String> lines = new ArrayList<>();
        for (Series.Hunk hunk : file.hunks()) {
            // A hunk numbers its lines from 1.
            lines.addAll(linesFromStartOfCall(after, hunk.newFirst() - 1, hunk.newCount()));
            lines.addAll(linesFromStartOfCall(before, hunk.oldFirst() - 1, hunk.oldCount()));
        }
        return String.join("\n", lines);
    }

    /** If the lines continue the arguments of a call, those from the start of that call are included. */
    private static List<String> linesFromStartOfCall(List<String> lines, int first, int count) {
        int end = Math.min(first + count, lines.size());
        int start = Math.min(first, end);
        while (start > 0 && lines.get(start - 1).matches(ENDS_WITHIN_ARGUMENTS)) {
            start--;
        }
        return lines.subList(start, end);
    }

    private static List<String> codeLines(String text) {
        return Lexer.blank(text, Lexer.Kind.COMMENT, Lexer.Kind.LITERAL).lines().toList();
    }

    @Override
    public String toString() {
        return function + "() in " + path;
    }
}
