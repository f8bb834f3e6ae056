package dev.pagetwin.checker.kernel.coverage;

import dev.pagetwin.checker.kernel.build.Build;
import dev.pagetwin.checker.kernel.fetch.Toolchain;
import dev.pagetwin.checker.kernel.patch.Series;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Maps the changed lines of a series to instructions of the patched kernel. */
public final class PatchCoverage {
    private static final Pattern NOT_KERNEL = Pattern.compile(
            "(Documentation|LICENSES|tools)/.*|.*\\.(rst|txt|md)|(.*/)?(MAINTAINERS|CREDITS|COPYING|README|\\.[^/]*)");
    private static final Pattern OBJECT = Pattern.compile("[\\w/-]+(\\.o\\b|/(?=\\s|$))");

    /** {@code around} stands for a hunk whose new lines have no code, or holds the conditions of a folded one. */
    private record Plan(Series.FileChange file, Series.Hunk hunk, Map<Integer, Probe> lines, Probe around) {}

    private final List<Plan> plans = new ArrayList<>();
    private final PatchedTree tree;
    private final Probes probes;
    private boolean changesCode;

    private PatchCoverage(PatchedTree tree, LineTable table) {
        this.tree = tree;
        this.probes = new Probes(table, tree);
    }

    /** {@code tree} is the user's tree, in which the uses of changed macros and variables are looked up. */
    public static PatchCoverage of(Path tree, Series series, Build patched, Toolchain tools) {
        PatchCoverage coverage =
                new PatchCoverage(new PatchedTree(tree, series, patched), LineTable.of(patched, tools));
        for (Series.FileChange change : series.changes()) {
            boolean built = patched.inputs().contains(change.path());
            if (!built && NOT_KERNEL.matcher(change.path()).matches()) {
                change.hunks().forEach(hunk -> coverage.addWithoutCode(change, hunk));
            } else if (SourceFile.isSource(change.path())) {
                coverage.addSource(change, built);
            } else {
                change.hunks().forEach(hunk -> coverage.addBuildFile(change, hunk));
            }
        }
        return coverage;
    }

    /** False if the series changes only comments, white space and files that are no part of the kernel. */
    public boolean changesCode() {
        return changesCode;
    }

    /** The instructions to aim at. Those of a Makefile's lines are left out: they are whole files. */
    public BitSet marks() {
        BitSet marks = new BitSet();
        plans.stream()
                .filter(plan -> SourceFile.isSource(plan.file.path()))
                .forEach(plan -> aim(plan).instructions().forEach(marks::set));
        return marks;
    }

    /** The compiler often merges error paths, and such a hunk is somewhere in its function. */
    private Probe aim(Plan plan) {
        Probe own = Probe.any(Stream.concat(plan.lines.values().stream(), Stream.of(plan.around)));
        return own.equals(Probe.OPTIMISED) ? probes.function(tree.file(plan.file.path()), plan.hunk.newFirst()) : own;
    }

    public CoverageReport measure(BitSet ran) {
        return new CoverageReport(plans.stream().map(plan -> measure(plan, ran)).toList());
    }

    private static HunkCoverage measure(Plan plan, BitSet ran) {
        Probe all = Probe.any(Stream.concat(plan.lines.values().stream(), Stream.of(plan.around)));
        HunkCoverage.Status status = all.status(ran);
        HunkCoverage.Status folded = status == HunkCoverage.Status.RAN ? HunkCoverage.Status.FOLDED : status;
        SortedMap<Integer, HunkCoverage.Status> lines = new TreeMap<>();
        plan.lines.forEach(
                (line, probe) -> lines.put(line, probe.equals(Probe.OPTIMISED) ? folded : probe.status(ran)));
        boolean witnessed = lines.isEmpty() || lines.containsValue(HunkCoverage.Status.RAN);
        return new HunkCoverage(plan.file, plan.hunk, witnessed ? status : folded, all.missing(), lines);
    }

    private void addWithoutCode(Series.FileChange change, Series.Hunk hunk) {
        plans.add(new Plan(change, hunk, Map.of(), Probe.NO_CODE));
    }

    private void addSource(Series.FileChange change, boolean built) {
        SourceFile before = SourceFile.of(change.path(), change.before());
        SourceFile after = tree.file(change.path());
        boolean differs = !before.words().equals(after.words());
        changesCode |= differs;
        Map<String, String> renames = renames(before, after);
        List<Series.Hunk> hunks = change.hunks();
        for (int i = 0; i < hunks.size(); i++) {
            Series.Hunk hunk = hunks.get(i);
            // A hunk that opens or closes a comment also changes the lines up to the next one.
            boolean last = i + 1 == hunks.size();
            List<String> was = before.words(
                    hunk.oldFirst(), last ? Integer.MAX_VALUE : hunks.get(i + 1).oldFirst() - 1);
            List<String> now = after.words(
                    hunk.newFirst(), last ? Integer.MAX_VALUE : hunks.get(i + 1).newFirst() - 1);
            if (!differs
                    || change.after().isEmpty()
                    || now.equals(was.stream()
                            .map(word -> renames.getOrDefault(word, word))
                            .toList())) {
                addWithoutCode(change, hunk);
                continue;
            }
            Map<Integer, Probe> lines = new TreeMap<>();
            after.tokens().stream()
                    .mapToInt(Token::line)
                    .filter(line -> hunk.newFirst() <= line && line <= hunk.newLast())
                    .distinct()
                    .forEach(line -> lines.put(line, built ? probes.line(after, line) : Probe.FILE));
            lines.values().removeIf(Probe.NO_CODE::equals);
            plans.add(
                    lines.isEmpty()
                            ? new Plan(change, hunk, lines, built ? around(before, after, hunk) : Probe.FILE)
                            : withCode(change, hunk, lines));
        }
    }

    /** The condition of a folded branch shows that it was built and where to aim, but not that it was taken. */
    private Plan withCode(Series.FileChange change, Series.Hunk hunk, Map<Integer, Probe> lines) {
        if (lines.values().stream().allMatch(Probe.OPTIMISED::equals)) {
            List<Probe> conditions = lines.keySet().stream()
                    .map(line -> probes.folded(tree.file(change.path()), line))
                    .toList();
            if (conditions.stream().allMatch(Probe::built)) {
                SourceFile file = tree.file(change.path());
                lines.keySet()
                        .removeIf(line -> file.on(line, line)
                                .allMatch(i -> file.units().get(i).is(Unit.Kind.LABEL)));
                return new Plan(change, hunk, lines, Probe.any(conditions.stream()));
            }
        }
        return new Plan(change, hunk, lines, Probe.NO_CODE);
    }

    private static Map<String, String> renames(SourceFile before, SourceFile after) {
        Map<List<String>, String> added = new HashMap<>();
        after.functionsMissingFrom(before).forEach((name, body) -> added.put(body, name));
        Map<String, String> renames = new HashMap<>();
        before.functionsMissingFrom(after).forEach((name, body) -> renames.put(name, added.getOrDefault(body, name)));
        return renames;
    }

    private Probe around(SourceFile before, SourceFile after, Series.Hunk hunk) {
        int line = hunk.newFirst();
        boolean inside = after.on(line, Integer.MAX_VALUE)
                .limit(1)
                .anyMatch(i -> after.units().get(i).first() < line
                        || after.units().get(i).depth() > 0
                                && !after.units().get(i).is(Unit.Kind.DECLARATION)
                        || after.function(i).stream().anyMatch(unit -> unit.first() < line));
        List<Unit> deleted = before.on(hunk.oldFirst(), hunk.oldLast())
                .mapToObj(before.units()::get)
                .toList();
        if (inside || after.path().endsWith(".S") && deleted.stream().anyMatch(unit -> unit.is(Unit.Kind.STATEMENT))) {
            return probes.gap(after, line);
        }
        // A deleted definition leaves something to test only if its name is still in use.
        return Probe.any(deleted.stream().map(unit -> probes.uses(after, unit)).filter(Probe::built));
    }

    private void addBuildFile(Series.FileChange change, Series.Hunk hunk) {
        String path = change.path();
        List<String> was = settings(path, change.before()).subList(hunk.oldFirst() - 1, hunk.oldLast());
        List<String> now = settings(path, change.after()).subList(hunk.newFirst() - 1, hunk.newLast());
        if (squeeze(was).equals(squeeze(now))) {
            addWithoutCode(change, hunk);
            return;
        }
        changesCode = true;
        Map<Integer, Probe> lines = new TreeMap<>();
        for (int i = 0; i < now.size() && path.matches("(.*/)?(Makefile|Kbuild)"); i++) {
            lines.put(hunk.newFirst() + i, makefile(path.replaceFirst("[^/]*$", ""), now.get(i), squeeze(was)));
        }
        lines.values().removeIf(Probe.NO_CODE::equals);
        boolean unbuilt = path.matches(".*\\.(rs|dts[io]?)") && !change.after().isEmpty();
        plans.add(new Plan(change, hunk, lines, unbuilt ? Probe.FILE : Probe.NO_CODE));
    }

    /** A line counts by the objects that it adds, else by those that it names; flags count by the directory. */
    private Probe makefile(String directory, String line, String old) {
        List<String> named =
                OBJECT.matcher(line).results().map(match -> match.group()).toList();
        List<String> added = named.stream()
                .filter(name -> !List.of(old.split(" ")).contains(name))
                .toList();
        if (named.isEmpty() && line.matches("(?i).*flags.*")) {
            return probes.files(path -> path.startsWith(directory));
        }
        return Probe.any((added.isEmpty() ? named : added)
                .stream()
                        .map(name ->
                                directory + name.replaceFirst("^[A-Z_]+_", "").replaceFirst("o$", ""))
                        .map(stem -> probes.files(path -> path.startsWith(stem))));
    }

    /** The lines of a build file, with comments and Kconfig's help texts blanked. */
    private static List<String> settings(String path, String text) {
        boolean kbuild = path.matches("(.*/)?(Makefile|Kbuild|Kconfig)[^/]*");
        List<String> lines = new ArrayList<>();
        int help = Integer.MAX_VALUE;
        for (String line : text.replace("\t", " ".repeat(8)).split("\n", -1)) {
            int indent = line.length() - line.stripLeading().length();
            if (!line.isBlank() && indent <= help) {
                help = path.contains("Kconfig") && line.strip().equals("help") ? indent : Integer.MAX_VALUE;
            }
            lines.add(indent >= help ? "" : kbuild ? line.replaceFirst("(^|\\s)#.*", "") : line);
        }
        return lines;
    }

    private static String squeeze(List<String> lines) {
        return String.join(" ", lines).strip().replaceAll("\\s+", " ");
    }
}
