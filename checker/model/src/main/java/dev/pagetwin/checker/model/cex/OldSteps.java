package dev.pagetwin.checker.model.cex;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.state.Pfn;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts the lines of older files, so that they still open. */
public final class OldSteps {
    /** The argument {@code at} was the page of the folio, from 0, whose allocation fails. */
    private static final Pattern WRITEBACK_FAILS =
            Pattern.compile("\\blarge\\.writeback-fails( .*?)\\bat=([0-9]{1,3})\\b");

    /** Names that the first files of version 2 have. Each pattern matches only in its own kind of line. */
    private static final List<Renaming> RENAMINGS = List.of(
            new Renaming("^()flaw(?= )", "bug"),
            new Renaming("^(bounds .* )areas(?==)", "devices"),
            new Renaming("^([0-9]+ .* )area(?==)", "device"),
            new Renaming("^([0-9]+ +fork\\.)entry\\b", "copy-pte"),
            new Renaming("^([0-9]+ +mprotect\\.)entry\\b", "change-pte"),
            new Renaming("^([0-9]+ +mremap\\.)entry\\b", "move-pte"),
            new Renaming("^([0-9]+ +swap-in-free\\.)entry\\b", "set-pte"),
            new Renaming("^((?:[0-9]+| +result) .* rejected )area-has-room\\b", "higher-priority-device-has-room"));

    /** The group of {@code old} is the text before the name. */
    private record Renaming(Pattern old, String current) {
        Renaming(String old, String current) {
            this(Pattern.compile(old), current);
        }
    }

    private OldSteps() {}

    static String withCurrentNames(String lineOfCounterexample) {
        String text = lineOfCounterexample;
        for (Renaming renaming : RENAMINGS) {
            text = renaming.old().matcher(text).replaceFirst("$1" + renaming.current());
        }
        return text;
    }

    /**
     * Converts {@code large.writeback-fails ... at=N} to {@code reclaim.writeback ... tagalloc=fails-from-K}, which
     * counts allocations instead of pages.
     */
    public static Line inCurrentSyntax(Line line) {
        Matcher old = WRITEBACK_FAILS.matcher(line.text());
        if (!old.find()) {
            return line;
        }
        Op.Alloc failing = Op.Alloc.failsFrom(Integer.parseInt(String.valueOf(old.group(2))) + 1);
        return new Line(line.file(), old.replaceFirst("reclaim.writeback$1tagalloc=" + failing), line.pieces());
    }

    /**
     * Corrects the step of an {@link #inCurrentSyntax} line: the pages of the folio that have no tags make no
     * allocation.
     */
    static Op withAllocationNumberCorrected(Op updated, Bounds bounds, List<Op> earlier) {
        Machine machine = Machine.boot(bounds);
        for (Op op : earlier) {
            machine = op.apply(machine).machine();
        }
        if (!(updated instanceof Reclaim.Writeback write) || machine.free(write.page())) {
            return updated;
        }
        int untagged = 0;
        for (Pfn page : machine.pagesOf(write.page())) {
            boolean isEarlier =
                    page.index() - machine.head(page).index() < write.tagalloc().nth() - 1;
            if (isEarlier && !machine.page(page).tagged()) {
                untagged++;
            }
        }
        return write.withTagalloc(Op.Alloc.failsFrom(write.tagalloc().nth() - untagged));
    }
}
