package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.linux.common.csyntax.IfSection;
import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the conditions under which code is built: in Makefiles, {@code #if}s and tests of {@code IS_ENABLED()}. */
public final class Guards {
    /** A line of a Makefile such as {@code obj-$(CONFIG_KSM) += ksm.o}. */
    private static final Pattern RULE =
            Pattern.compile("(?<list>[\\w-]+?)-(?<condition>y|objs|\\$\\(.*?\\))\\s*(?<operator>[:+]?=)(?<entries>.*)");

    private static final Pattern OPTION = Pattern.compile("CONFIG_\\w+");

    private Guards() {}

    /**
     * Returns the condition of each hunk and each line of code that a series changes, and the options that such a line
     * tests.
     *
     * @param tree gives the text of a file with the series applied; empty if there is none
     */
    public static List<Formula> ofChanges(Series series, UnaryOperator<String> tree) {
        List<Formula> guards = new ArrayList<>();
        for (Series.FileChange change : series.changes()) {
            boolean outsideKernel = change.path().matches("(tools|arch/(?!arm64/)\\w+)/.*");
            if (SourceFile.isSource(change.path()) && !change.after().isEmpty() && !outsideKernel) {
                Formula built = ofFile(change.path(), tree);
                for (Formula guard : ofHunks(change)) {
                    guards.add(new Formula.All(List.of(built, guard)));
                }
            }
        }
        return guards;
    }

    /** Returns the conditions within a file of the hunks that change more than comments and white space. */
    private static List<Formula> ofHunks(Series.FileChange change) {
        SourceFile before = SourceFile.of(change.path(), change.before());
        SourceFile after = SourceFile.of(change.path(), change.after());
        List<Formula> guards = new ArrayList<>();
        for (Series.Hunk hunk : change.hunks()) {
            if (after.words(hunk.newFirst(), hunk.newLast()).equals(before.words(hunk.oldFirst(), hunk.oldLast()))) {
                continue;
            }
            for (int index : after.on(hunk.newFirst(), hunk.newLast()).toArray()) {
                Unit unit = after.units().get(index);
                if (!unit.structural()) {
                    guards.addAll(ofUnit(after, unit, hunk));
                }
            }
            guards.add(ofLine(after, hunk.newFirst()));
        }
        return guards;
    }

    /**
     * Returns the condition of each changed line of a unit, since an {@code #if} may cover only some lines of a table.
     */
    private static List<Formula> ofUnit(SourceFile file, Unit unit, Series.Hunk hunk) {
        List<Formula> guards = new ArrayList<>();
        int last = Math.min(unit.last(), hunk.newLast());
        for (int line = Math.max(unit.first(), hunk.newFirst()); line <= last; line++) {
            Formula guard = ofLine(file, line);
            guards.add(guard);
            if (unit.words().contains("IS_ENABLED")) {
                guards.add(new Formula.All(List.of(guard, optionsIn(unit.words().toString(), true))));
            }
        }
        return guards;
    }

    /** Returns the condition of the place just before a line, within its file. */
    public static Formula ofLine(SourceFile file, int line) {
        List<Formula> guards = new ArrayList<>();
        for (IfSection section : IfSection.in(file)) {
            guards.addAll(selectingArmAt(section, line));
        }
        file.functionAt(line).ifPresent(function -> guards.addAll(branches(function.units(), line)));
        return new Formula.All(guards);
    }

    /** Returns the condition of the arm just before a line, and the negations of the earlier arms. Empty outside the section. */
    private static List<Formula> selectingArmAt(IfSection section, int line) {
        if (section.arms().stream().noneMatch(arm -> arm.reaches(line))) {
            return List.of();
        }
        return section.arms().stream()
                .filter(arm -> arm.first() < line)
                .map(arm -> Formula.parse(arm.condition(), arm.reaches(line)))
                .toList();
    }

    /** Returns the {@code IS_ENABLED()} tests of a function that enclose a line, or that jump past it. */
    private static List<Formula> branches(List<Unit> units, int line) {
        List<Formula> guards = new ArrayList<>();
        int index = (int) units.stream().takeWhile(unit -> unit.last() < line).count();
        int depth = units.get(index).depth();
        boolean inElse = false;
        boolean labelFollows = false;
        for (int i = index - 1; i > 0; i--) {
            Unit unit = units.get(i);
            labelFollows |= units.get(i + 1).is(Unit.Kind.LABEL);
            if (unit.is(Unit.Kind.CONTROL) && unit.depth() <= depth) {
                boolean encloses = unit.depth() < depth;
                boolean jumps = units.subList(i + 1, index).stream()
                        .takeWhile(inner -> inner.depth() > unit.depth())
                        .anyMatch(inner -> inner.depth() == unit.depth() + 1 && inner.jumps());
                if (unit.words().contains("IS_ENABLED") && (encloses || inElse || jumps && !labelFollows)) {
                    guards.add(Formula.parse(unit.words(), encloses));
                }
                inElse = encloses && unit.words().get(0).equals("else");
                depth = unit.depth();
            }
        }
        return guards;
    }

    /** The condition under which the Makefiles build a source file. {@code tree} gives their text. */
    public static Formula ofFile(String path, UnaryOperator<String> tree) {
        List<Formula> guards = new ArrayList<>();
        String object = path.replaceFirst("\\.[cS]$", ".o");
        String directory = "";
        for (String part : object.split("/")) {
            String text = tree.apply(directory + "Kbuild") + "\n" + tree.apply(directory + "Makefile");
            List<String> lines =
                    text.replace("\\\n", " ").lines().map(String::strip).toList();
            guards.add(ofEntry(lines, object.substring(directory.length()), /* mayBePart= */ true));
            guards.add(ofEntry(lines, part + "/", /* mayBePart= */ false));
            directory += part + "/";
        }
        return new Formula.All(guards);
    }

    /**
     * Returns the condition under which a Makefile lists an object or a directory.
     *
     * @param mayBePart whether to follow the entry into a composite object
     */
    private static Formula ofEntry(List<String> makefile, String entry, boolean mayBePart) {
        List<Formula> rules = new ArrayList<>();
        List<Formula> guards = new ArrayList<>();
        Deque<Formula> open = new ArrayDeque<>();
        String list = "";
        for (String line : makefile) {
            Matcher rule = RULE.matcher(line);
            if (line.matches("(else|endif)\\b.*")) {
                open.poll();
            }
            if (line.matches("(ifn?(def|eq)|else)\\b.*")) {
                open.push(line.matches("ifdef.*|ifeq.*, *y\\)") ? optionsIn(line, true) : Formula.TRUE);
            } else if (rule.matches()
                    && List.of(String.valueOf(rule.group("entries")).split("\\s+"))
                            .contains(entry)) {
                list = String.valueOf(rule.group("list"));
                List<Formula> conditions = new ArrayList<>(open);
                conditions.add(optionsIn(String.valueOf(rule.group("condition")), true));
                conditions.add(mayBePart ? ofEntry(makefile, list + ".o", /* mayBePart= */ false) : Formula.TRUE);
                rules.add(new Formula.All(conditions));
            } else if (rule.matches() && list.equals(rule.group("list")) && ":=".equals(rule.group("operator"))) {
                // The option replaces the list, as CONFIG_MMU does that with nommu.o.
                guards.add(optionsIn(String.valueOf(rule.group("condition")), false));
            }
        }
        guards.add(rules.isEmpty() ? Formula.TRUE : new Formula.Any(rules));
        return new Formula.All(guards);
    }

    /** Returns the condition that all options named in a text are on, or all are off. */
    private static Formula optionsIn(String text, boolean on) {
        return new Formula.All(OPTION.matcher(text)
                .results()
                .<Formula>map(option -> new Formula.Literal(option.group(), on))
                .toList());
    }
}
