package dev.pagetwin.checker.linux.search.translate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.litmus.plan.KnownOperations;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class TranslatorTest {
    private static final Path FILES = Path.of(System.getProperty("pagetwin.root", ".."), "counterexamples");

    private static Capabilities kernel(int pageSize) {
        Capabilities complete = new Capabilities("test", pageSize, Map.of(), /* countsSlabs= */ true);
        return pageSize == 4096 ? complete : FakeSearch.without(complete, Feature.THP, "too large");
    }

    private static Counterexample load(String name) throws Exception {
        return Counterexamples.load(FILES.resolve(name + Counterexamples.EXTENSION));
    }

    @ParameterizedTest
    @CsvSource({"4096, 135", "16384, 114", "65536, 114"})
    @Tag("slow")
    void committedCounterexamplesStayTranslatable(int pageSize, int minimum) throws Exception {
        int translated = 0;
        for (String directory : List.of("adi", "contpte", "mte", "tagstorage")) {
            try (Stream<Path> files = Files.walk(FILES.resolve(directory))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    try {
                        Program program = Translator.translate(Counterexamples.load(file), kernel(pageSize));
                        assertThat(Program.parse(program.toString()).withoutUndefinedCalls())
                                .isEqualTo(program);
                        translated++;
                    } catch (Untranslatable e) {
                        assertThat(e.getMessage())
                                .as(file.toString())
                                .containsAnyOf("cannot be caused", Feature.THP.name());
                    }
                }
            }
        }
        assertThat(translated).isGreaterThanOrEqualTo(minimum);
    }

    @ParameterizedTest
    @CsvSource({"4096, 4, 16", "16384, 7, 128", "65536, 5, 32"})
    void contpteBlockHasItsRealSize(int pageSize, int order, int block) throws Exception {
        Script script = Translator.script(load("contpte/set-keeps-cont"), kernel(pageSize));
        assertThat(script.program().toString())
                .contains("thp mm=A order=" + order, "mremap mm=A va=0 len=" + block / 2 + " to=" + block)
                .endsWith("read mm=A va=" + block / 2 + " len=" + block);
        assertThat(script.expectedEffects)
                .containsExactly(new StepEffect("step 2 (large.fault)", StepEffect.Kind.CONTPTE, 3, 0));
    }

    @Test
    void protNoneIsLiftedForTheFinalReads() throws Exception {
        assertThat(Translator.translate(load("mte/swap/unuse-restore-skips-prot-none"), kernel(4096))
                        .toString())
                .containsSubsequence("stg", "pageout", "prot=none", "swapoff", "prot=ro", "read");
    }

    @Test
    void racesAndMissingFeaturesAreNamed() {
        assertThatThrownBy(() -> Translator.translate(load("mte/fork/cow-map-forgets-pte-same"), kernel(4096)))
                .hasMessageContaining("it races with step");
        assertThatThrownBy(() -> Translator.translate(
                        load("contpte/set-keeps-cont"), FakeSearch.without(kernel(4096), Feature.MTHP, "too old")))
                .hasMessage("it needs mTHP: too old");
    }

    @ParameterizedTest
    @CsvSource({
        "RECLAIMED, 0x1000, 0x1002",
        "MIGRATED, 0x2003, 0x1403",
        "CONTPTE, 0x10000000001003, 0x1003",
        "PMD, 0x200001, 0x200003"
    })
    void pageTablesShowWhetherAStepHappened(StepEffect.Kind kind, long happened, long missed) {
        StepEffect evidence = new StepEffect("step", kind, 2, 0);
        long[] before = {0x1003};
        assertThat(evidence.isShownBy(before, new long[] {happened})).isTrue();
        assertThat(evidence.isShownBy(before, new long[] {missed})).isFalse();
    }

    static List<OpKind> operations() {
        return Ops.KINDS;
    }

    @ParameterizedTest
    @MethodSource("operations")
    void everyOperationIsEitherInAnActionOrImpossible(OpKind kind) {
        Machine machine = Machine.boot(Presets.get("small-mix").bounds());
        Machine mapped = new Mmap(MmId.of(0), Va.of(0), 2, Prot.RW, /* mte= */ true)
                .apply(machine)
                .machine();
        boolean inAction = ActionSteps.continuesAnAction(kind) || hasCalls(kind, mapped);
        boolean impossible = ActionSteps.whyImpossible(kind) != null;
        if (KnownOperations.LISTED.isUnknown(kind)) {
            assertThat(inAction || impossible)
                    .as("%s has an entry, so it needs its name in KnownOperations", kind)
                    .isFalse();
            String reason = KnownOperations.whySkipped(kind);
            // Surefire counts skipped tests, but prints no reasons.
            System.out.println("SKIP TranslatorTest: " + reason);
            abort(reason);
        }
        assertThat(inAction)
                .as("%s needs either its calls in OpCalls, DirectCalls or Triggers, or a row in ActionSteps", kind)
                .isEqualTo(!impossible);
    }

    /** The first operation starts an action, and the second continues one. */
    @ParameterizedTest
    @ValueSource(strings = {"stg", "reclaim.unmap"})
    void aStepOfAnUnknownOperationIsNamed(String name) throws Exception {
        Counterexample cex = load("mte/swap/unuse-forgets-restore");
        assertThat(Action.group(cex.bounds(), cex.ops(), KnownOperations.LISTED))
                .isNotEmpty();
        assertThatThrownBy(() -> Action.group(cex.bounds(), cex.ops(), KnownOperations.LISTED.without(name)))
                .isInstanceOf(Untranslatable.class)
                .hasMessageContaining(
                        "(" + name + ") cannot be caused: pagetwin linux does not know the operation " + name + ";");
    }

    /** Whether the translator knows how to start the operation, even if it cannot in this state. */
    private static boolean hasCalls(OpKind kind, Machine machine) {
        List<Op> ops = kind.all(machine.bounds());
        if (ops.isEmpty()) {
            return false;
        }
        Action action = new Action(1, List.of(ops.get(0)), machine, machine);
        try {
            Translator.addCalls(new Script(Call.of(CallType.SETUP), 1), action, kernel(4096));
            return true;
        } catch (Untranslatable e) {
            return !e.getMessage().endsWith(Triggers.NO_CALL);
        }
    }

    @Test
    void aCounterexampleIsAboutTheFunctionOfItsLastStep() throws Exception {
        KernelInput input = new KernelInput.Steps("swapoff", load("mte/swap/unuse-forgets-restore"));
        assertThat(input.lastStepModelsOneOf(Set.of("unuse_pte"))).isTrue();
        assertThat(input.lastStepModelsOneOf(Set.of("mmap_region", "swap_writepage")))
                .isFalse();
    }
}
