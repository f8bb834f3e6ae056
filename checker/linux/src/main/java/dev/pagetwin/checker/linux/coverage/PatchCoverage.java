package dev.pagetwin.checker.linux.coverage;

import dev.pagetwin.checker.common.csyntax.SourceFile;
import dev.pagetwin.checker.common.csyntax.SourceFunction;
import dev.pagetwin.checker.common.csyntax.Token;
import dev.pagetwin.checker.common.csyntax.Unit;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.kbuild.Build;
import dev.pagetwin.checker.linux.kbuild.Formula;
import dev.pagetwin.checker.linux.kbuild.Guards;
import dev.pagetwin.checker.linux.patch.Series;
import dev.pagetwin.checker.linux.setup.Toolchain;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Maps the changed lines of a series to instructions of the patched kernel. */
public final class PatchCoverage {
    private static final Pattern NOT_KERNEL = Pattern.compile(
            "(Documentation|LICENSES|tools)/.*|.*\\.(rst|txt|md)|(.*/)?(MAINTAINERS|CREDITS|COPYING|README|\\.[^/]*)");
    private static final Pattern OBJECT = Pattern.compile("[\\w/-]+(\\.o\\b|/(?=\\s|$))");

    private static final Pattern OTHER_ARCHITECTURE = Pattern.compile("arch/(?!arm64/).*/.*");

    /** What shows that a line ran. The probe of a folded line is its condition, which only shows that it may have. */
    private record Site(int line, Probe probe, boolean folded) {}

    private record Plan(Series.FileChange file, Series.Hunk hunk, List<Site> sites, boolean deletion) {}

    private final List<Plan> plans = new ArrayList<>();
    private final PatchedTree tree;
    private final LineTable table;
    private final Probes probes;
    private final List<Knob> knobs;
    private final List<String> settings;
    private boolean changesCode;

    private PatchCoverage(PatchedTree tree, LineTable table, Series series, List<String> settings) {
        Probes probes = new Probes(table, tree);
        this.tree = tree;
        this.table = table;
        this.probes = probes;
        this.settings = new ArrayList<>(settings);
        this.knobs = Knobs.addedBy(
                series,
                tree,
                (file, line) -> tree.inputs().contains(file.path())
                        && !probes.conditionals(file).excludes(line));
    }

    /**
     * @param tree the user's tree, in which the uses of changed macros and variables are looked up
     * @param settings the files that the run writes, and its kernel parameters
     */
    public static PatchCoverage of(Path tree, Series series, Build patched, Toolchain tools, List<String> settings) {
        PatchCoverage coverage = new PatchCoverage(
                new PatchedTree(tree, series, patched, tools), LineTable.of(patched, tools), series, settings);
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

    public List<Knob> knobs() {
        return List.copyOf(knobs);
    }

    /** Notes where the guest has a knob. */
    public void found(Knob knob, String file) {
        knobs.replaceAll(one -> one.equals(knob) ? one.at(file) : one);
    }

    /** From now on, the measurements include a search with these files or kernel parameters set. */
    public void searchedWith(List<String> more) {
        settings.addAll(more);
    }

    /** Whether this kernel has the function of another kernel's line. */
    boolean hasFunctionOf(ChangedLine line) {
        return line.function().isEmpty()
                ? line.path().endsWith(".S")
                : tree.file(line.path()).functions().stream()
                        .anyMatch(one -> one.name().equals(line.function()));
    }

    BitSet instructions(List<ChangedLine> lines) {
        BitSet instructions = new BitSet();
        lines.forEach(line -> probe(line).instructions().forEach(instructions::set));
        return instructions;
    }

    private Probe probe(ChangedLine line) {
        return Probe.any(plans.stream()
                .filter(plan -> plan.file.path().equals(line.path()))
                .flatMap(plan -> plan.sites.stream())
                .filter(site -> site.line == line.number())
                .map(Site::probe));
    }

    /** For each other page table layout on which changed lines depend: the first such line, and how to test it. */
    public List<String> layouts() {
        List<String> notes = new ArrayList<>();
        for (PageTableLayout layout : PageTableLayout.values()) {
            plans.stream()
                    .filter(plan -> !plan.sites.isEmpty() && SourceFile.isSource(plan.file.path()))
                    .filter(plan -> layout.mattersTo(words(plan), tree.options()))
                    .findFirst()
                    .ifPresent(
                            plan -> notes.add(plan.file.path() + ":" + plan.sites.get(0).line + " " + layout.advice()));
        }
        return notes;
    }

    private List<String> words(Plan plan) {
        List<String> words =
                new ArrayList<>(tree.file(plan.file.path()).words(plan.hunk.newFirst(), plan.hunk.newLast()));
        words.addAll(tree.before(plan.file.path()).words(plan.hunk.oldFirst(), plan.hunk.oldLast()));
        function(plan.file.path(), plan.hunk.newFirst()).ifPresent(function -> words.add(function.name()));
        return words;
    }

    /** The instructions that direct the search. Those of a Makefile's lines are left out: they are whole files. */
    public BitSet changedCode() {
        BitSet changedCode = new BitSet();
        plans.stream()
                .filter(plan -> SourceFile.isSource(plan.file.path()))
                .forEach(plan -> target(plan).instructions().forEach(changedCode::set));
        return changedCode;
    }

    /** The instructions of the lines that the series adds, without those beside a deletion. */
    public BitSet added() {
        BitSet added = new BitSet();
        plans.stream()
                .filter(plan -> !plan.deletion && SourceFile.isSource(plan.file.path()))
                .forEach(plan -> Probe.any(plan.sites.stream().map(Site::probe))
                        .instructions()
                        .forEach(added::set));
        return added;
    }

    /** The branch instructions of the changed conditions. Throws {@link SetupException} if a tool fails. */
    public BitSet branches(Stacks stacks) {
        ChangedConditions conditions = new ChangedConditions(tree, table);
        plans.stream()
                .filter(plan -> !plan.deletion && SourceFile.isSource(plan.file.path()))
                .forEach(plan -> plan.sites.forEach(site -> conditions.add(plan.file.path(), site.line)));
        return conditions.branches(stacks);
    }

    /** The compiler often merges error paths, and such a hunk is somewhere in its function. */
    private Probe target(Plan plan) {
        Probe own = Probe.any(plan.sites.stream().map(Site::probe));
        return own.equals(Probe.OPTIMISED) ? probes.function(tree.file(plan.file.path()), plan.hunk.newFirst()) : own;
    }

    /** The status of each line, without the search for what kept the others from running. */
    public CoverageReport lines(BitSet ran) {
        return new CoverageReport(plans.stream().map(plan -> measure(plan, ran)).toList(), List.of(), knobs);
    }

    public CoverageReport measure(BitSet ran) {
        LastConditions conditions = new LastConditions(tree, table, ran);
        Reachability reachability = new Reachability(tree, table, probes, ran, this::opened);
        List<HunkCoverage> hunks = lines(ran).hunks().stream()
                .map(hunk -> hunk.map(line -> behindKnob(line, conditions) ? line.because(Reason.NONE) : line))
                .map(hunk -> hunk.map(line ->
                        unreachable(line, reachability).map(line::because).orElse(line)))
                .toList();
        List<ChangedLine> missed = hunks.stream()
                .flatMap(hunk -> hunk.lines().stream())
                .filter(line -> line.status() == Status.NEVER_RAN)
                .toList();
        return new CoverageReport(hunks, gaps(missed, conditions), knobs);
    }

    /** A new knob is there to be set, so what it runs has to be tested. */
    private boolean opened(Knobs.Declaration file) {
        return Knob.isAmong(file.name(), settings)
                || knobs.stream().anyMatch(knob -> knob.writable() && Knob.isAmong(file.name(), List.of(knob.name())));
    }

    private Optional<Reason> unreachable(ChangedLine line, Reachability reachability) {
        if (line.status() != Status.NEVER_RAN && line.reason().kind() != Reason.Kind.OPTIMISED) {
            return Optional.empty();
        }
        return function(line.path(), line.number())
                .map(function -> reachability
                        .of(function)
                        .filter(reason -> reason.kind() != Reason.Kind.NO_CALLER || !unconnected(function)))
                .orElseGet(() -> reachability.of(probe(line).instructions()));
    }

    /** A new function that the series uses in no config is untested through no limit of the guest. */
    private boolean unconnected(SourceFunction function) {
        return !function.signature().words().contains("__exit")
                && plans.stream()
                        .map(plan -> plan.file.path())
                        .distinct()
                        .filter(SourceFile::isSource)
                        .noneMatch(path -> tree.before(path).words().contains(function.name())
                                || tree.file(path).units().stream()
                                        .anyMatch(unit -> Reachability.uses(unit, function.name())));
    }

    /** A folded line or an operand has no sign of its own. Behind a knob that nothing set, it is taken not to have run. */
    private boolean behindKnob(ChangedLine line, LastConditions conditions) {
        return line.ran()
                ? shortCircuit(line, conditions).isPresent()
                : line.status() == Status.FOLDED
                        && !guards(line, lastCondition(line, conditions)).isEmpty();
    }

    /** The new knobs that no search has set. */
    public List<Knob> unsetKnobs() {
        return knobs.stream().filter(knob -> !knob.isAmong(settings)).toList();
    }

    private Optional<Condition> shortCircuit(ChangedLine line, LastConditions conditions) {
        Set<String> state = new HashSet<>();
        unsetKnobs().forEach(knob -> state.addAll(knob.state()));
        return state.isEmpty()
                ? Optional.empty()
                : function(line.path(), line.number())
                        .flatMap(function -> conditions.shortCircuit(function, line.number(), state));
    }

    private Optional<Condition> lastCondition(ChangedLine line, LastConditions conditions) {
        return shortCircuit(line, conditions)
                .or(() -> function(line.path(), line.number())
                        .flatMap(function -> conditions.before(function, line.number())));
    }

    private HunkCoverage measure(Plan plan, BitSet ran) {
        return new HunkCoverage(
                plan.file,
                plan.hunk,
                plan.sites.stream()
                        .map(site -> measure(plan.file.path(), site, ran))
                        .toList(),
                plan.deletion);
    }

    private ChangedLine measure(String path, Site site, BitSet ran) {
        String function = function(path, site.line).map(SourceFunction::name).orElse("");
        Probe probe = site.probe;
        ChangedLine line = new ChangedLine(
                path, site.line, function, site.folded ? Status.FOLDED : Status.RAN, Reason.NONE, false);
        if (probe.built()) {
            return probe.ran(ran) ? line : line.because(Reason.NONE);
        }
        if (OTHER_ARCHITECTURE.matcher(path).matches()) {
            return line.because(Reason.of(Reason.Kind.ARCHITECTURE, List.of()));
        }
        Formula own = SourceFile.isSource(path) ? Guards.ofLine(tree.file(path), site.line) : Formula.TRUE;
        return line.because(tree.reason(Probe.absent(probe.missing(), new Formula.All(List.of(probe.guard(), own)))));
    }

    private List<Gap> gaps(List<ChangedLine> missed, LastConditions conditions) {
        List<Gap> gaps = new ArrayList<>();
        for (List<ChangedLine> group : CoverageReport.group(
                missed, line -> line.path() + ":" + line.function() + lastCondition(line, conditions))) {
            ChangedLine first = group.get(0);
            Optional<Condition> condition = lastCondition(first, conditions);
            boolean whole = function(first.path(), first.number())
                    .filter(function -> !conditions.entered(function))
                    .filter(function -> !table.instructions(function.path(), function.first(), function.last())
                            .isEmpty())
                    .isPresent();
            gaps.add(new Gap(group, whole, condition.orElse(null), guards(first, condition)));
        }
        gaps.sort(Comparator.comparing((Gap gap) -> gap.knobs().isEmpty())
                .thenComparing(gap -> gap.condition() == null && !gap.knobs().isEmpty())
                .thenComparing(gap -> !gap.wholeFunction()));
        return gaps;
    }

    private List<Knob> guards(ChangedLine line, Optional<Condition> last) {
        Set<String> tested = last.map(Condition::names).orElse(Set.of());
        return unsetKnobs().stream()
                .filter(knob -> !Collections.disjoint(knob.state(), tested)
                        || last.isEmpty()
                                && knob.path().equals(line.path())
                                && knob.writers().contains(line.function()))
                .toList();
    }

    private Optional<SourceFunction> function(String path, int line) {
        return SourceFile.isSource(path) ? tree.file(path).functionAt(line) : Optional.empty();
    }

    private void addWithoutCode(Series.FileChange change, Series.Hunk hunk) {
        plans.add(new Plan(change, hunk, List.of(), false));
    }

    private void addSource(Series.FileChange change, boolean built) {
        SourceFile before = tree.before(change.path());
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
                    || onlyAccompanies(before, after, hunk, hunks)
                    || change.after().isEmpty()
                    || now.equals(was.stream()
                            .map(word -> renames.getOrDefault(word, word))
                            .toList())) {
                addWithoutCode(change, hunk);
                continue;
            }
            List<Site> sites = sites(after, hunk, built);
            if (sites.stream().anyMatch(site -> site.probe.built())) {
                sites.removeIf(
                        site -> site.probe.equals(Probe.OPTIMISED) && onlyIndented(before, after, hunk, site.line));
            }
            if (sites.isEmpty()) {
                Site around = site(after, hunk.newFirst(), built ? around(before, after, hunk) : unbuilt(after.path()));
                addDeletion(change, hunk, new Site(deletionLine(after, hunk), around.probe, around.folded));
            } else {
                plans.add(new Plan(change, hunk, sites, false));
            }
        }
    }

    /** Such a line is no new code, and without an instruction nothing could ever show that it ran. */
    private static boolean onlyIndented(SourceFile before, SourceFile after, Series.Hunk hunk, int line) {
        return IntStream.rangeClosed(hunk.oldFirst(), hunk.oldLast())
                .anyMatch(old -> before.words(old, old).equals(after.words(line, line)));
    }

    /** Whether a hunk has nothing but braces, labels or variables, for code that another hunk of its function changes. */
    private static boolean onlyAccompanies(
            SourceFile before, SourceFile after, Series.Hunk hunk, List<Series.Hunk> all) {
        Predicate<Series.Hunk> structural = one ->
                before.structural(one.oldFirst(), one.oldLast()) && after.structural(one.newFirst(), one.newLast());
        Optional<SourceFunction> function = after.functionAt(hunk.newFirst());
        return function.isPresent()
                && structural.test(hunk)
                && all.stream()
                        .filter(other -> function.get().first() <= other.newFirst()
                                && other.newFirst() <= function.get().last())
                        .anyMatch(structural.negate());
    }

    /** The line before a deletion, unless that is the condition of its block: it runs whether or not the block does. */
    private static int deletionLine(SourceFile after, Series.Hunk hunk) {
        int before = Math.max(1, hunk.newStart());
        boolean opens =
                after.on(before, before).anyMatch(i -> after.units().get(i).is(Unit.Kind.CONTROL));
        return opens ? hunk.newFirst() : before;
    }

    private void addDeletion(Series.FileChange change, Series.Hunk hunk, Site site) {
        plans.add(new Plan(change, hunk, site.probe.equals(Probe.NO_CODE) ? List.of() : List.of(site), true));
    }

    /** Braces, labels and the further lines of a table would pad the count, so they count only if nothing else does. */
    private List<Site> sites(SourceFile file, Series.Hunk hunk, boolean built) {
        List<Site> code = new ArrayList<>();
        List<Site> structure = new ArrayList<>();
        Set<List<Object>> definitions = new HashSet<>();
        for (int line : file.tokens().stream()
                .mapToInt(Token::line)
                .filter(line -> hunk.newFirst() <= line && line <= hunk.newLast())
                .distinct()
                .toArray()) {
            List<Unit> units = file.on(line, line).mapToObj(file.units()::get).toList();
            Probe probe = built ? probes.line(file, line) : unbuilt(file.path());
            boolean repeated = units.size() == 1
                    && units.get(0).is(Unit.Kind.DEFINITION)
                    && !definitions.add(List.of(units.get(0).first(), probe.missing()));
            boolean foldedLabel = probe.equals(Probe.OPTIMISED)
                    && units.stream().allMatch(unit -> unit.is(Unit.Kind.LABEL))
                    && probes.folded(file, line).built();
            if (!probe.equals(Probe.NO_CODE) && !repeated && !foldedLabel) {
                (units.stream().allMatch(Unit::structural) ? structure : code).add(site(file, line, probe));
            }
        }
        return code.isEmpty() ? structure : code;
    }

    private Site site(SourceFile file, int line, Probe probe) {
        Probe condition = probe.equals(Probe.OPTIMISED) ? probes.folded(file, line) : Probe.NO_CODE;
        return condition.built() ? new Site(line, condition, true) : new Site(line, probe, false);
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
        List<Site> sites = new ArrayList<>();
        for (int i = 0; i < now.size() && path.matches("(.*/)?(Makefile|Kbuild)"); i++) {
            Probe probe = makefile(path.replaceFirst("[^/]*$", ""), now.get(i), squeeze(was));
            sites.add(new Site(hunk.newFirst() + i, probe, false));
        }
        sites.removeIf(site -> site.probe.equals(Probe.NO_CODE));
        if (path.matches(".*\\.(rs|dts[io]?)") && !change.after().isEmpty()) {
            addDeletion(change, hunk, new Site(Math.max(1, hunk.newStart()), Probe.FILE, false));
        } else {
            plans.add(new Plan(change, hunk, sites, false));
        }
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
                        .map(stem -> {
                            Probe probe = probes.files(path -> path.startsWith(stem));
                            return probe.equals(Probe.FILE) ? unbuilt(stem + "c") : probe;
                        }));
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

    private Probe unbuilt(String path) {
        return Probe.absent(Reason.Kind.FILE, Guards.ofFile(path, tree::textIfPresent));
    }
}
