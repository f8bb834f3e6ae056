package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.HunkProbes.Site;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** Finds the lines that count in the hunks of one C or assembly file. */
final class SourceHunks {
    /** The lines of one definition count once for each reason that they are absent for. */
    private record Definition(int firstLine, Reason.Kind missing) {}

    private final Series.FileChange change;
    private final Probes probes;
    private final SourceFile before;
    private final SourceFile after;
    private final boolean built;

    SourceHunks(Series.FileChange change, PatchedTree tree, Probes probes) {
        this.change = change;
        this.probes = probes;
        this.before = tree.before(change.path());
        this.after = tree.file(change.path());
        this.built = tree.inputs().contains(change.path());
    }

    /** False if only comments and white space differ. */
    boolean changesCode() {
        return !before.words().equals(after.words());
    }

    /** The probes of each hunk, in order. */
    List<HunkProbes> hunks() {
        boolean hasNewCode = changesCode() && !change.after().isEmpty();
        Map<String, String> renames = renamedFunctions();
        List<HunkProbes> hunks = new ArrayList<>();
        for (int i = 0; i < change.hunks().size(); i++) {
            Series.Hunk hunk = change.hunks().get(i);
            boolean counts = hasNewCode && !onlyAccompanies(hunk) && changesWords(i, renames);
            hunks.add(counts ? probesOf(hunk) : HunkProbes.withoutCode(change, hunk));
        }
        return hunks;
    }

    /** The new names of static functions whose bodies are unchanged, by their old names. */
    private Map<String, String> renamedFunctions() {
        Map<List<String>, String> addedByBody = new HashMap<>();
        after.functionsMissingFrom(before).forEach((name, body) -> addedByBody.put(body, name));
        Map<String, String> renames = new HashMap<>();
        before.functionsMissingFrom(after)
                .forEach((name, body) -> renames.put(name, addedByBody.getOrDefault(body, name)));
        return renames;
    }

    /** Compares up to the next hunk, since a hunk that opens or closes a comment also changes those lines. */
    private boolean changesWords(int index, Map<String, String> renames) {
        List<Series.Hunk> hunks = change.hunks();
        boolean isLast = index + 1 == hunks.size();
        int oldLast = isLast ? Integer.MAX_VALUE : hunks.get(index + 1).oldFirst() - 1;
        int newLast = isLast ? Integer.MAX_VALUE : hunks.get(index + 1).newFirst() - 1;
        List<String> oldWords = before.words(hunks.get(index).oldFirst(), oldLast).stream()
                .map(word -> renames.getOrDefault(word, word))
                .toList();
        return !oldWords.equals(after.words(hunks.get(index).newFirst(), newLast));
    }

    /**
     * Whether a hunk has nothing but braces, labels or variables, for code that another hunk of its function changes.
     */
    private boolean onlyAccompanies(Series.Hunk hunk) {
        SourceFunction function = after.functionAt(hunk.newFirst()).orElse(null);
        if (function == null || !isStructural(hunk)) {
            return false;
        }
        for (Series.Hunk other : change.hunks()) {
            boolean inFunction = function.first() <= other.newFirst() && other.newFirst() <= function.last();
            if (inFunction && !isStructural(other)) {
                return true;
            }
        }
        return false;
    }

    private boolean isStructural(Series.Hunk hunk) {
        return before.structural(hunk.oldFirst(), hunk.oldLast()) && after.structural(hunk.newFirst(), hunk.newLast());
    }

    private HunkProbes probesOf(Series.Hunk hunk) {
        List<Site> sites = addedSites(hunk);
        if (sites.stream().anyMatch(site -> site.probe().built())) {
            // A line that was only indented is no new code, and without an instruction nothing could show that it ran.
            sites.removeIf(site -> site.probe().equals(Probe.OPTIMISED) && onlyIndented(hunk, site.line()));
        }
        if (!sites.isEmpty()) {
            return new HunkProbes(change, hunk, sites, /* deletion= */ false);
        }
        Site around = site(hunk.newFirst(), built ? aroundDeletion(hunk) : Probe.FILE);
        return HunkProbes.ofDeletion(change, hunk, new Site(deletionLine(hunk), around.probe(), around.folded()));
    }

    private boolean onlyIndented(Series.Hunk hunk, int line) {
        List<String> words = after.words(line, line);
        return IntStream.rangeClosed(hunk.oldFirst(), hunk.oldLast())
                .anyMatch(oldLine -> before.words(oldLine, oldLine).equals(words));
    }

    /** Braces, labels and the further lines of a table would pad the count, so they count only if nothing else does. */
    private List<Site> addedSites(Series.Hunk hunk) {
        List<Site> code = new ArrayList<>();
        List<Site> structure = new ArrayList<>();
        Set<Definition> definitions = new HashSet<>();
        for (int line : linesWithTokens(hunk)) {
            List<Unit> units = after.on(line, line).mapToObj(after.units()::get).toList();
            Probe probe = built ? probes.line(after, line) : Probe.FILE;
            boolean inDefinition = units.size() == 1 && units.get(0).is(Unit.Kind.DEFINITION);
            if (inDefinition
                    && !definitions.add(
                            new Definition(units.get(0).first(), probe.missing().kind()))) {
                continue;
            }
            if (probe.equals(Probe.NO_CODE) || probe.equals(Probe.OPTIMISED) && isFoldedLabel(units, line)) {
                continue;
            }
            if (units.stream().allMatch(Unit::structural)) {
                structure.add(site(line, probe));
            } else {
                code.add(site(line, probe));
            }
        }
        return code.isEmpty() ? structure : code;
    }

    private int[] linesWithTokens(Series.Hunk hunk) {
        return after.tokens().stream()
                .mapToInt(Token::line)
                .filter(line -> hunk.newFirst() <= line && line <= hunk.newLast())
                .distinct()
                .toArray();
    }

    private boolean isFoldedLabel(List<Unit> units, int line) {
        return units.stream().allMatch(unit -> unit.is(Unit.Kind.LABEL))
                && probes.folded(after, line).built();
    }

    private Site site(int line, Probe probe) {
        Probe condition = probe.equals(Probe.OPTIMISED) ? probes.folded(after, line) : Probe.NO_CODE;
        return condition.built()
                ? new Site(line, condition, /* folded= */ true)
                : new Site(line, probe, /* folded= */ false);
    }

    /**
     * The line before a deletion, unless that is the condition of its block, which runs whether or not the block does.
     */
    private int deletionLine(Series.Hunk hunk) {
        int previous = Math.max(1, hunk.newStart());
        boolean opensBlock =
                after.on(previous, previous).anyMatch(i -> after.units().get(i).is(Unit.Kind.CONTROL));
        return opensBlock ? hunk.newFirst() : previous;
    }

    private Probe aroundDeletion(Series.Hunk hunk) {
        List<Unit> deleted = before.on(hunk.oldFirst(), hunk.oldLast())
                .mapToObj(before.units()::get)
                .toList();
        boolean deletesAssembly =
                after.path().endsWith(".S") && deleted.stream().anyMatch(unit -> unit.is(Unit.Kind.STATEMENT));
        if (deletesAssembly || isInsideCode(hunk.newFirst())) {
            return probes.around(after, hunk.newFirst());
        }
        // A deleted definition leaves something to test only if its name is still in use.
        return Probe.any(deleted.stream().map(unit -> probes.uses(after, unit)).filter(Probe::built));
    }

    /** Whether the place just before a line is inside a statement, a block or a function. */
    private boolean isInsideCode(int line) {
        int index = after.on(line, Integer.MAX_VALUE).findFirst().orElse(-1);
        if (index < 0) {
            return false;
        }
        Unit next = after.units().get(index);
        boolean inBlock = next.depth() > 0 && !next.is(Unit.Kind.DECLARATION);
        return next.first() < line || inBlock || after.function(index).stream().anyMatch(unit -> unit.first() < line);
    }
}
