package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.List;

/** Formats the data or the tags of a page in a few characters, for a {@link StateTable}. */
final class ContentText {
    private static final int RUNS_SHOWN = 3;

    private ContentText() {}

    /**
     * Formats runs of equal granules: {@code 7*2,1,0...} is 7 in two granules, 1 in the next, and 0 up to the end.
     * After the first few runs, a hash stands for the rest.
     */
    static String of(Content content, Content.Field field) {
        List<String> runs = new ArrayList<>();
        int start = 0;
        for (int end = 1; end <= Content.GRANULES; end++) {
            int value = content.get(field, start);
            if (end == Content.GRANULES || content.get(field, end) != value) {
                int length = end - start;
                // TORN stands for a granule whose bytes match no value that a program can store.
                String run = value == Content.TORN ? "mixed" : Integer.toString(value);
                if (length > 1) {
                    run += end == Content.GRANULES ? "..." : "*" + length;
                }
                runs.add(run);
                start = end;
            }
        }
        if (runs.size() <= RUNS_SHOWN) {
            return String.join(",", runs);
        }
        return String.join(",", runs.subList(0, RUNS_SHOWN)) + ",#"
                + Integer.toHexString(runs.toString().hashCode());
    }
}
