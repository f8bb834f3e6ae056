package dev.pagetwin.checker.model.proof;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.BlockTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ExpressionStatementTree;
import com.sun.source.tree.StatementTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.explore.core.CoreExplorer;
import dev.pagetwin.checker.model.explore.core.SizedCore;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The prover can fail: with one statement deleted, it accepts no core that the search refutes. */
@Needs("z3")
public class DeletedStatementsTest {
    private static final String CORES = "dev.pagetwin.checker.model.proof.CoreProofTest#cores";
    private static final int STRIDE_OF_A_PUSH = 8;

    private enum DeletionResult {
        DOES_NOT_COMPILE,
        REJECTED,
        PROVED_AND_EXHAUSTED
    }

    /** The text of a core without one statement. */
    private record StatementDeletion(long line, boolean isCall, String text) {}

    @TempDir
    private Path temp;

    /** The sample has only calls, because a core seldom compiles without a declaration or a return. */
    @ParameterizedTest
    @MethodSource(CORES)
    void aSampleOfTheCalls(String core) throws Exception {
        List<StatementDeletion> calls = deletionsOf(CoreProofTest.sourceOf(core)).stream()
                .filter(StatementDeletion::isCall)
                .toList();
        judgeDeletions(core, calls, STRIDE_OF_A_PUSH);
    }

    @Tag("nightly")
    @ParameterizedTest
    @MethodSource(CORES)
    void everyStatement(String core) throws Exception {
        judgeDeletions(core, deletionsOf(CoreProofTest.sourceOf(core)), /* stride= */ 1);
    }

    private void judgeDeletions(String core, List<StatementDeletion> deletions, int stride) throws Exception {
        Map<DeletionResult, List<Long>> lines = new EnumMap<>(DeletionResult.class);
        for (int index = 0; index < deletions.size(); index += stride) {
            StatementDeletion deletion = deletions.get(index);
            lines.computeIfAbsent(judge(core, deletion), _ -> new ArrayList<>()).add(deletion.line());
        }
        lines.forEach((result, numbers) ->
                System.out.printf("%s: %d deletions %s, at lines %s%n", core, numbers.size(), result, numbers));
        assertThat(lines).containsKey(DeletionResult.REJECTED);
    }

    /** The search runs only where the prover accepts, since nothing that it finds can contradict a rejection. */
    private DeletionResult judge(String core, StatementDeletion deletion) throws Exception {
        Path file = Files.writeString(temp.resolve(core + ".java"), deletion.text());
        try {
            if (!CoreProver.prove(file, CoreProofTest.lemmasOf(core)).proved()) {
                return DeletionResult.REJECTED;
            }
        } catch (CoreSource.DoesNotCompile expected) {
            return DeletionResult.DOES_NOT_COMPILE;
        }
        assertThat(searchEdited(core, deletion.text()))
                .as("%s is proved without line %d, but the search refutes it", core, deletion.line())
                .isEmpty();
        return DeletionResult.PROVED_AND_EXHAUSTED;
    }

    /** The search, as this test runs it, sees the edit. Otherwise it would confirm every proof. */
    @Test
    void bothRefuteACoreThatSavesNoTags() throws Exception {
        String core = "TaggedSwap";
        String text = Files.readString(CoreProofTest.sourceOf(core)).replaceFirst(".*; // save:.*", "");
        assertThat(searchEdited(core, text)).contains("breaks noLostTags");
        assertThat(CoreProver.prove(temp.resolve(core + ".java"), CoreProofTest.lemmasOf(core))
                        .failure())
                .startsWith("the step writeback may break ");
    }

    private static List<StatementDeletion> deletionsOf(Path file) throws IOException {
        String text = Files.readString(file);
        List<StatementDeletion> deletions = new ArrayList<>();
        JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager files = javac.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task = (JavacTask) javac.getTask(null, files, null, null, null, files.getJavaFileObjects(file));
            SourcePositions positions = Trees.instance(task).getSourcePositions();
            CompilationUnitTree unit = task.parse().iterator().next();
            new TreeScanner<Void, Void>() {
                @Override
                public Void visitBlock(BlockTree block, Void unused) {
                    for (StatementTree statement : block.getStatements()) {
                        int start = (int) positions.getStartPosition(unit, statement);
                        int end = (int) positions.getEndPosition(unit, statement);
                        deletions.add(new StatementDeletion(
                                unit.getLineMap().getLineNumber(start),
                                statement instanceof ExpressionStatementTree,
                                text.substring(0, start) + text.substring(end)));
                    }
                    return super.visitBlock(block, unused);
                }
            }.scan(unit, null);
        }
        return deletions;
    }

    private String searchEdited(String core, String text) throws Exception {
        CompiledDesigns.compile(temp, Map.of(core, text), "-parameters");
        return CompiledDesigns.searchAmong(temp, getClass(), core);
    }

    /** Runs among the classes that have the edit. Returns the failure, or "" if each size is exhausted without one. */
    public static String search(String core) {
        for (SizedCore size : CoreProofTest.sizesOf(core)) {
            CoreExplorer.Outcome outcome = CoreExplorer.explore(size, Stop.NEVER);
            if (!outcome.exhausted()) {
                return outcome.trace() + " breaks " + outcome.broken();
            }
        }
        return "";
    }
}
