package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.common.csyntax.Lexer;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A call of a locking function on a line that a patch series adds or deletes. If a series has such a call,
 * {@link LockdepStage} tests the series with lockdep. Only the names of the called functions are examined. So a patch
 * that moves code under a lock, without touching the locking calls, is not noticed.
 *
 * @param function the locking function or macro
 */
record LockChange(String path, String function) {

    /** A call of a function or macro. Group 1 is its name. */
    private static final Pattern CALL = Pattern.compile("\\b(\\w+)\\s*\\(");

    /**
     * The names of functions that matter to lockdep, such as {@code spin_lock_irq}, {@code down_read},
     * {@code local_bh_disable} or {@code guard}. The pattern's first two lines list keywords that may be part of a
     * name. Underscores must separate a keyword from the rest of the name, so that {@code mlock_folio} and
     * {@code block_size} do not match. The last line lists whole names.
     */
    private static final Pattern LOCKING = Pattern.compile(
            "(\\w*_)?((un|try|re|seq|sequn)?lock|lockdep|downgrade|(down|up|vma_start|vma_end)_(read|write)"
                    + "|seqcount|mmu_notifier_invalidate|fs_reclaim|memalloc_no(fs|io)|(irq|bh)_(save|restore|enable|disable))(_\\w*)?"
                    + "|(scoped_)?(cond_)?guard|up|down(_(interruptible|killable|timeout))?");

    /** A line that ends in a comma or an opening parenthesis, such as {@code spin_lock_nested(ptl,}. */
    private static final String ENDS_WITHIN_ARGUMENTS = ".*[,(]\\s*";

    /** Returns the first locking call on a changed line of the kernel's C code, or null if there is none. */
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

    /** The added and the deleted lines of a file, without comments and literals. */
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

    /**
     * Returns {@code count} lines from the index {@code first}. If they continue the arguments of a call, the preceding
     * lines up to the start of that call are included.
     */
    private static List<String> linesFromStartOfCall(List<String> lines, int first, int count) {
        int end = Math.min(first + count, lines.size());
        int start = Math.min(first, end);
        while (start > 0 && lines.get(start - 1).matches(ENDS_WITHIN_ARGUMENTS)) {
            start--;
        }
        return lines.subList(start, end);
    }

    /** The lines of a file without their comments and literals. */
    private static List<String> codeLines(String text) {
        return Lexer.blank(text, Lexer.Kind.COMMENT, Lexer.Kind.LITERAL).lines().toList();
    }

    @Override
    public String toString() {
        return function + "() in " + path;
    }
}
