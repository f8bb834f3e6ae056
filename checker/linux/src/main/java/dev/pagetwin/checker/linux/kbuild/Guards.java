package dev.pagetwin.checker.linux.kbuild;

import dev.pagetwin.checker.common.csyntax.SourceFile;
import dev.pagetwin.checker.common.csyntax.Unit;
import dev.pagetwin.checker.linux.patch.Series;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds the conditions under which code is built: in Makefiles, {@code #if}s and tests of {@code IS_ENABLED()}. */
public final class Guards {
    private static final Pattern RULE = Pattern.compile("([\\w-]+?)-(y|objs|\\$\\(.*?\\))\\s*([:+]?=)(.*)");
    private static final Pattern OPTION = Pattern.compile("CONFIG_\\w+");

    private Guards() {}

    /**
     * The condition of each hunk and each line of code that a series changes, and the options that such a line tests.
     *
     * @param tree gives the text of a file with the series applied; empty if there is none
     */
    public static List<Formula> ofChanges(Series series, UnaryOperator<String> tree) {
        List<Formula> all = new ArrayList<>();
        for (Series.FileChange change : series.changes()) {
            if (!SourceFile.isSource(change.path())
                    || change.after().isEmpty()
                    || change.path().matches("(tools|arch/(?!arm64/)\\w+)/.*")) {
                continue;
            }
            SourceFile before = SourceFile.of(change.path(), change.before());
            SourceFile after = SourceFile.of(change.path(), change.after());
            Formula built = ofFile(change.path(), tree);
            for (Series.Hunk hunk : change.hunks()) {
                List<String> words = after.words(hunk.newFirst(), hunk.newLast());
                if (!words.equals(before.words(hunk.oldFirst(), hunk.oldLast()))) {
                    after.on(hunk.newFirst(), hunk.newLast())
                            .mapToObj(after.units()::get)
                            .filter(unit -> !unit.structural())
                            .flatMap(unit -> ofUnit(after, unit, hunk))
                            .forEach(guard -> all.add(new Formula.All(List.of(built, guard))));
                    all.add(new Formula.All(List.of(built, ofLine(after, hunk.newFirst()))));
                }
            }
        }
        return all;
    }

    /** An {@code #if} may cover only some lines of a table. */
    private static Stream<Formula> ofUnit(SourceFile file, Unit unit, Series.Hunk hunk) {
        return IntStream.rangeClosed(Math.max(unit.first(), hunk.newFirst()), Math.min(unit.last(), hunk.newLast()))
                .boxed()
                .flatMap(line -> {
                    Formula guard = ofLine(file, line);
                    return unit.words().contains("IS_ENABLED")
                            ? Stream.of(
                                    guard,
                                    new Formula.All(
                                            List.of(guard, named(unit.words().toString(), true))))
                            : Stream.of(guard);
                });
    }

    /** The condition of the place just before a line, within its file. */
    public static Formula ofLine(SourceFile file, int line) {
        Deque<List<List<String>>> open = new ArrayDeque<>();
        for (Unit unit : file.units()) {
            if (unit.is(Unit.Kind.CONDITIONAL) && unit.first() < line) {
                if (unit.words().get(1).startsWith("if") || open.isEmpty()) {
                    open.push(new ArrayList<>());
                }
                open.element()
                        .add(unit.words().stream()
                                .map(String::strip)
                                .filter(word -> !word.matches("#|else|"))
                                .toList());
                if (unit.words().get(1).equals("endif")) {
                    open.pop();
                }
            }
        }
        List<Formula> all = new ArrayList<>();
        for (List<List<String>> arms : open) {
            IntStream.range(0, arms.size()).forEach(i -> all.add(Formula.parse(arms.get(i), i + 1 == arms.size())));
        }
        file.functionAt(line).ifPresent(function -> all.addAll(branches(function.units(), line)));
        return new Formula.All(all);
    }

    /** Those around a line, and those that jump past it. */
    private static List<Formula> branches(List<Unit> units, int line) {
        List<Formula> all = new ArrayList<>();
        int index = (int) units.stream().takeWhile(unit -> unit.last() < line).count();
        int depth = units.get(index).depth();
        boolean otherwise = false;
        boolean label = false;
        for (int i = index - 1; i > 0; i--) {
            Unit unit = units.get(i);
            label |= units.get(i + 1).is(Unit.Kind.LABEL);
            if (unit.is(Unit.Kind.CONTROL) && unit.depth() <= depth) {
                boolean encloses = unit.depth() < depth;
                boolean jumps = units.subList(i + 1, index).stream()
                        .takeWhile(inner -> inner.depth() > unit.depth())
                        .anyMatch(inner -> inner.depth() == unit.depth() + 1 && inner.jumps());
                if (unit.words().contains("IS_ENABLED") && (encloses || otherwise || jumps && !label)) {
                    all.add(Formula.parse(unit.words(), encloses));
                }
                otherwise = encloses && unit.words().get(0).equals("else");
                depth = unit.depth();
            }
        }
        return all;
    }

    /** What the Makefiles of its directories require of a source file. {@code tree} gives their text. */
    public static Formula ofFile(String path, UnaryOperator<String> tree) {
        List<Formula> all = new ArrayList<>();
        String object = path.replaceFirst("\\.[cS]$", ".o");
        String directory = "";
        for (String part : object.split("/")) {
            String text = tree.apply(directory + "Kbuild") + "\n" + tree.apply(directory + "Makefile");
            List<String> lines =
                    text.replace("\\\n", " ").lines().map(String::strip).toList();
            all.add(ofEntry(lines, object.substring(directory.length()), true));
            all.add(ofEntry(lines, part + "/", false));
            directory += part + "/";
        }
        return new Formula.All(all);
    }

    private static Formula ofEntry(List<String> makefile, String entry, boolean mayBePart) {
        List<Formula> rules = new ArrayList<>();
        List<Formula> all = new ArrayList<>();
        Deque<Formula> open = new ArrayDeque<>();
        String list = "";
        for (String line : makefile) {
            Matcher rule = RULE.matcher(line);
            if (line.matches("(else|endif)\\b.*")) {
                open.poll();
            }
            if (line.matches("(ifn?(def|eq)|else)\\b.*")) {
                open.push(line.matches("ifdef.*|ifeq.*, *y\\)") ? named(line, true) : Formula.TRUE);
            } else if (rule.matches()
                    && List.of(String.valueOf(rule.group(4)).split("\\s+")).contains(entry)) {
                list = String.valueOf(rule.group(1));
                List<Formula> conditions = new ArrayList<>(open);
                conditions.add(named(String.valueOf(rule.group(2)), true));
                conditions.add(mayBePart ? ofEntry(makefile, list + ".o", false) : Formula.TRUE);
                rules.add(new Formula.All(conditions));
            } else if (rule.matches() && list.equals(rule.group(1)) && ":=".equals(rule.group(3))) {
                // The option replaces the list, as CONFIG_MMU does that with nommu.o.
                all.add(named(String.valueOf(rule.group(2)), false));
            }
        }
        all.add(rules.isEmpty() ? Formula.TRUE : new Formula.Any(rules));
        return new Formula.All(all);
    }

    private static Formula named(String text, boolean on) {
        return new Formula.All(OPTION.matcher(text)
                .results()
                .<Formula>map(option -> new Formula.Literal(option.group(), on))
                .toList());
    }
}
