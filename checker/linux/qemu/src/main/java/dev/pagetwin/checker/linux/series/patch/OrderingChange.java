package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Token;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A barrier, marked access, acquire or release whose statement a series adds, deletes or rewrites, or moves another
 * across. These are recognised by name, so the ordering that a lock or a wrapper implies is not seen.
 */
public record OrderingChange(String path, String primitive) {
    private static final Pattern INSTRUCTION =
            Pattern.compile("\\b(dmb|dsb|isb|(ldar|ldapr|ldaxr|stlr|stlxr)[bh]?)\\b");

    private static final Pattern MACRO = Pattern.compile(String.join(
            "|",
            // READ_ONCE, __WRITE_ONCE
            "_*(READ|WRITE)_ONCE(_NOCHECK)?",
            // mb, smp_wmb, dma_rmb, smp_mb__after_atomic, barrier
            "_*(smp_|dma_|virt_)?[rw]?mb(__\\w+)?|barrier(_data)?",
            "_*smp_(store_mb|acquire__after_ctrl_dep)",
            // smp_load_acquire, atomic_set_release, cmpxchg_relaxed
            "\\w*(smp_|atomic|xchg|refcount_|_bit)\\w*_(acquire|release|relaxed)",
            "_*(test_and_set_bit_lock|clear_bit_unlock)",
            "rcu_assign_pointer|rcu_dereference(_raw|_check|_bh|_sched)?"));

    /** The depth is kept, so that a statement counts as changed when it moves into an {@code if}. */
    private record Statement(List<String> words, int depth) {
        Set<String> primitives() {
            boolean inlineAssembly = words.contains("asm") || words.contains("__asm__");
            Set<String> primitives = new LinkedHashSet<>();
            for (int i = 0; i < words.size(); i++) {
                String word = words.get(i);
                boolean isCalled = i + 1 < words.size() && words.get(i + 1).equals("(");
                // An instruction is a bare name in an assembly file, or in a call such as dsb(ish). Only in inline
                // assembly can it also be inside a string.
                boolean mayHoldInstruction = Token.isName(word) || inlineAssembly;
                if (isCalled && MACRO.matcher(word).matches()) {
                    primitives.add(word);
                } else if (mayHoldInstruction) {
                    primitives.addAll(instructionsIn(word));
                }
            }
            return primitives;
        }

        private static List<String> instructionsIn(String word) {
            String withoutEscapes = word.replaceAll("\\\\.", " ");
            return INSTRUCTION
                    .matcher(withoutEscapes)
                    .results()
                    .map(MatchResult::group)
                    .toList();
        }
    }

    /** Ignores tools/. A file reports each primitive once. */
    public static List<OrderingChange> findIn(List<Series.FileChange> files) {
        List<OrderingChange> changes = new ArrayList<>();
        for (Series.FileChange file : files) {
            if (SourceFile.isSource(file.path()) && !file.path().startsWith("tools/")) {
                changedPrimitives(file).forEach(primitive -> changes.add(new OrderingChange(file.path(), primitive)));
            }
        }
        return changes;
    }

    private static Set<String> changedPrimitives(Series.FileChange file) {
        Map<String, List<Statement>> before = statementsByDefinition(SourceFile.of(file.path(), file.before()));
        Map<String, List<Statement>> after = statementsByDefinition(SourceFile.of(file.path(), file.after()));
        Set<String> names = new LinkedHashSet<>(before.keySet());
        names.addAll(after.keySet());
        Set<String> primitives = new LinkedHashSet<>();
        for (String name : names) {
            List<Statement> oldStatements = before.getOrDefault(name, List.of());
            List<Statement> newStatements = after.getOrDefault(name, List.of());
            if (!oldStatements.equals(newStatements)) {
                changedOrCrossed(oldStatements, newStatements)
                        .forEach(statement -> primitives.addAll(statement.primitives()));
            }
        }
        return primitives;
    }

    private static Map<String, List<Statement>> statementsByDefinition(SourceFile file) {
        Map<String, List<Statement>> statements = new LinkedHashMap<>();
        for (Unit unit : file.units()) {
            if (!unit.isStructural()) {
                statements
                        .computeIfAbsent(definitionName(file, unit), _ -> new ArrayList<>())
                        .add(new Statement(unit.words(), unit.depth()));
            }
        }
        return statements;
    }

    private static String definitionName(SourceFile file, Unit unit) {
        return file.functionAt(unit.first()).map(SourceFunction::name).orElse(unit.name());
    }

    /** If {@code a; smp_wmb(); b;} becomes {@code b; smp_wmb(); a;}, all three statements are returned. */
    private static Set<Statement> changedOrCrossed(List<Statement> oldStatements, List<Statement> newStatements) {
        Set<Statement> changed = withUnequalCounts(oldStatements, newStatements);
        List<Statement> keptBefore = oldStatements.stream()
                .filter(statement -> !changed.contains(statement))
                .toList();
        List<Statement> keptAfter = newStatements.stream()
                .filter(statement -> !changed.contains(statement))
                .toList();
        // The two kept lists have the same statements, but perhaps in a different order.
        for (int i = 0; i < keptBefore.size(); i++) {
            Statement statement = keptBefore.get(i);
            // No statement has moved across this one if it keeps its position, and has the same statements before it.
            boolean staysInPlace = statement.equals(keptAfter.get(i))
                    && withUnequalCounts(keptBefore.subList(0, i), keptAfter.subList(0, i))
                            .isEmpty();
            if (!staysInPlace) {
                changed.add(statement);
            }
        }
        return changed;
    }

    private static Set<Statement> withUnequalCounts(List<Statement> first, List<Statement> second) {
        Map<Statement, Integer> surplus = new LinkedHashMap<>();
        first.forEach(statement -> surplus.merge(statement, 1, Integer::sum));
        second.forEach(statement -> surplus.merge(statement, -1, Integer::sum));
        surplus.values().removeIf(count -> count == 0);
        return new LinkedHashSet<>(surplus.keySet());
    }
}
