package dev.pagetwin.checker.design.lines;

import dev.pagetwin.checker.common.text.Phrases;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jacoco.core.analysis.Analyzer;
import org.jacoco.core.analysis.ICounter;
import org.jacoco.core.analysis.IMethodCoverage;
import org.jacoco.core.data.ExecutionDataStore;
import org.objectweb.asm.tree.MethodNode;

/** Writes notes such as "never ran: Pool.java:17-19 in free()". A line has run if any of its instructions has. */
final class LineCoverageNotes {
    /** A method in the source, together with its lambdas. */
    private record SourceMethod(String file, String owner, String name) {}

    private record FileLine(String file, int number) {}

    private final Set<DesignMethod> testable;

    private final ExecutionDataStore probes;

    private final Map<FileLine, SourceMethod> methodByLine =
            new TreeMap<>(Comparator.comparing(FileLine::file).thenComparingInt(FileLine::number));

    private final Set<FileLine> linesThatRan = new HashSet<>();
    private final Set<String> classesWithoutLineNumbers = new TreeSet<>();

    LineCoverageNotes(Set<DesignMethod> testable, ExecutionDataStore probes) {
        this.testable = testable;
        this.probes = probes;
    }

    void addClass(ReachableCode.ClassFile file) {
        Map<String, IMethodCoverage> bySignature = new HashMap<>();
        try {
            Analyzer analyzer = new Analyzer(probes, classCoverage -> {
                for (IMethodCoverage method : classCoverage.getMethods()) {
                    bySignature.put(method.getName() + method.getDesc(), method);
                }
            });
            analyzer.analyzeClass(file.bytes(), file.type().name);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        for (MethodNode code : file.type().methods) {
            DesignMethod method = new DesignMethod(file.type(), code);
            // The coverage is null for a method that the compiler has generated, since JaCoCo skips such methods.
            IMethodCoverage coverage = bySignature.get(method.signature());
            if (coverage != null && testable.contains(method)) {
                addMethod(method, coverage);
            }
        }
    }

    private void addMethod(DesignMethod method, IMethodCoverage coverage) {
        if (coverage.getFirstLine() == IMethodCoverage.UNKNOWN_LINE) {
            classesWithoutLineNumbers.add(method.owner().name.replace('/', '.'));
        }
        for (int number : method.lines()) {
            ICounter instructions = coverage.getLine(number).getInstructionCounter();
            FileLine line = new FileLine(method.file(), number);
            if (instructions.getTotalCount() > 0) {
                methodByLine.putIfAbsent(
                        line, new SourceMethod(method.file(), method.owner().name, method.sourceName()));
            }
            if (instructions.getCoveredCount() > 0) {
                linesThatRan.add(line);
            }
        }
    }

    List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (!methodByLine.isEmpty()) {
            notes.add(String.format(
                    Locale.ROOT,
                    "%,d of %s of the design ran",
                    linesThatRan.size(),
                    Phrases.count(methodByLine.size(), "line")));
        }
        Map<SourceMethod, List<FileLine>> byMethod = new LinkedHashMap<>();
        methodByLine.forEach((line, method) ->
                byMethod.computeIfAbsent(method, _ -> new ArrayList<>()).add(line));
        byMethod.forEach((method, methodLines) -> addNoteOnMissedLines(notes, method, methodLines));
        if (!classesWithoutLineNumbers.isEmpty()) {
            notes.add("cannot tell which lines ran: no line numbers in "
                    + Phrases.first(3, List.copyOf(classesWithoutLineNumbers)) + "; compile with javac -g");
        }
        return notes;
    }

    private void addNoteOnMissedLines(List<String> notes, SourceMethod method, List<FileLine> methodLines) {
        List<Integer> missed = methodLines.stream()
                .filter(line -> !linesThatRan.contains(line))
                .map(FileLine::number)
                .toList();
        if (missed.isEmpty()) {
            return;
        }
        String fileName = method.file().replaceFirst(".*/", "");
        String relation = missed.size() == methodLines.size() ? ", all of " : " in ";
        notes.add("never ran: " + fileName + ":" + ranges(missed) + relation + method.name() + "()");
    }

    private static String ranges(List<Integer> numbers) {
        StringJoiner text = new StringJoiner(",");
        int startIndex = 0;
        for (int i = 0; i < numbers.size(); i++) {
            boolean endsRange = i == numbers.size() - 1 || numbers.get(i + 1) > numbers.get(i) + 1;
            if (endsRange) {
                text.add(numbers.get(startIndex) + (startIndex == i ? "" : "-" + numbers.get(i)));
                startIndex = i + 1;
            }
        }
        return text.toString();
    }
}
