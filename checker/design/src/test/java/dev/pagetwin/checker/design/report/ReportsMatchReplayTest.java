package dev.pagetwin.checker.design.report;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/**
 * Each result and each row of state in the text and the page of a committed counterexample is what the design gives.
 * The test runs the design by itself, and reads only the finished reports.
 */
@Tag("slow")
class ReportsMatchReplayTest {
    /** {@code states} has boot first, and {@code results} the first step. */
    private record OwnReplay(List<Op> ops, List<Result> results, List<Map<String, List<String>>> states) {
        static OwnReplay of(Design design, Bounds bounds, List<Op> steps, boolean thenStalls) {
            Kernel kernel = design.boot(bounds);
            Implementation impl = new Implementation(kernel, bounds);
            OwnReplay replay = new OwnReplay(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
            replay.states.add(RawState.of(kernel.view(), impl, bounds));
            Consumer<Op> take = op -> {
                replay.ops.add(op);
                replay.results.add(impl.run(op));
                replay.states.add(RawState.of(kernel.view(), impl, bounds));
            };
            steps.forEach(take);
            if (thenStalls) {
                impl.findStall().steps().forEach(take);
            }
            return replay;
        }

        /** An object that only the design has is missing while it is not allocated. */
        List<String> row(String name, int step) {
            assertThat(states).as(name).anyMatch(state -> state.containsKey(name));
            return states.get(step).getOrDefault(name, List.of("none"));
        }
    }

    @TestFactory
    Stream<DynamicTest> ofEachCommittedCounterexample() {
        return CexFiles.listFilesBelow(Counterexamples.directory()).stream()
                .map(file -> DynamicTest.dynamicTest(
                        String.valueOf(file.getFileName()), () -> check(Counterexamples.load(file))));
    }

    private static void check(Counterexample cex) {
        Design design = DesignTarget.designToRun(cex, /* given= */ null);
        boolean isFixed = cex.bug() == null;
        boolean stalls = !isFixed && cex.divergence().failure() == FailureClass.PROGRESS;
        OwnReplay replay = OwnReplay.of(design, cex.bounds(), isFixed ? cex.ops() : cex.allOps(), stalls);

        RecordedRun recording = RecordedRun.of(cex, design);
        String text = String.join("\n", CexText.lines(cex, recording, Colours.PLAIN));
        String html = CexPage.ofFailure(cex, recording, design, "").html();
        checkResults(cex, replay, text.replaceAll("\\s+", " "), html);
        checkRowsOfText(replay, text);
        JsonObject data = JsonParser.parseString(html.split("id=\"data\">")[1].split("</script>")[0])
                .getAsJsonObject();
        checkRowsOfPage(replay, data);
        checkSpecificationOnPage(cex, data);
    }

    private static void checkResults(Counterexample cex, OwnReplay replay, String text, String html) {
        for (int i = 0; i < replay.ops().size(); i++) {
            Op op = replay.ops().get(i);
            Result found = replay.results().get(i);
            // The file has the specification's results, except for the steps of the progress check.
            boolean isInFile = i < cex.allSteps().size();
            String result = found.equals(Result.OK) ? "" : " = " + found.text();
            if (isInFile && !cex.allSteps().get(i).result().equals(found)) {
                result = " = " + found.text() + ", expected "
                        + cex.allSteps().get(i).result().text();
            }
            String onPage = html.split("<li id=\"step-" + (i + 1) + "\"")[1]
                    .split("</li>")[0]
                    .replaceFirst("(?s).*?<span class=\"args\">[^<]*</span>", "")
                    .replaceAll(" <b class=\"badge\">fails</b>|<[^>]*>", "");
            if (isInFile) {
                assertThat(onPage).as("step %d", i + 1).isEqualTo(result);
            } else {
                assertThat(onPage.split(", expected")[0]).as("step %d", i + 1).isIn(result, " = " + found.text());
            }
            boolean wasInVain = found instanceof Result.Failed || found instanceof Result.Rejected;
            String meaning = (wasInVain ? "tried: " : "") + OpText.phrase(op);
            assertThat(text).contains(" " + (i + 1) + " " + OpText.brief(op) + onPage + " " + meaning);
        }
    }

    /** A change lists each attribute that has changed, and no value that the design does not have. */
    private static void checkRowsOfText(OwnReplay replay, String text) {
        String section = text.split("State changes by step\n")[1].split("\n\n|\n  Left out")[0];
        for (String timeline : section.split("\n(?=  \\S)")) {
            String[] nameAndChanges = timeline.strip().split(" {2,}", 2);
            String name = nameAndChanges[0];
            for (String change : nameAndChanges[1].replaceAll("\\s+", " ").split(" (?=[0-9]+: )")) {
                int step = Integer.parseInt(change.split(":")[0]);
                String rest = change.split(": ", 2)[1].replaceAll("\\[spec [^|]*\\| impl ([^]]*)]", "$1") + ", ";
                List<String> after = replay.row(name, step);
                for (int i = 0; i < after.size(); i++) {
                    if (rest.startsWith(after.get(i) + ", ")) {
                        rest = rest.substring(after.get(i).length() + 2);
                    } else {
                        assertThat(after.get(i))
                                .as("%s %s", name, change)
                                .isEqualTo(replay.row(name, step - 1).get(i));
                    }
                }
                assertThat(rest).as("%s %s", name, change).isEmpty();
            }
        }
    }

    private static void checkRowsOfPage(OwnReplay replay, JsonObject data) {
        assertThat(data.get("from").getAsInt()).isZero();
        assertThat(data.get("to").getAsInt()).isEqualTo(replay.ops().size());
        Set<String> shown = new HashSet<>();
        for (JsonObject object : objects(data)) {
            String name = object.get("name").getAsString();
            shown.add(name);
            for (int step = 0; step <= replay.ops().size(); step++) {
                assertThat(valuesAfter(object, step))
                        .map(value ->
                                (value.isJsonArray() ? value.getAsJsonArray().get(1) : value).getAsString())
                        .as("%s after step %d", name, step)
                        .isEqualTo(replay.row(name, step));
            }
        }
        if (!data.getAsJsonObject("leftOut").isEmpty()) {
            return;
        }
        // A counter is shown only if it goes wrong.
        for (Map<String, List<String>> state : replay.states()) {
            assertThat(state.keySet())
                    .filteredOn(
                            name -> !name.endsWith("count") && !state.get(name).equals(replay.row(name, 0)))
                    .isSubsetOf(shown);
        }
    }

    /** Up to the failing step, the reference implementation has the specification's state. */
    private static void checkSpecificationOnPage(Counterexample cex, JsonObject data) {
        int failing = cex.steps().size();
        OwnReplay reference = OwnReplay.of(Designs.reference(), cex.bounds(), cex.ops(), /* thenStalls= */ false);
        int wrongValues = 0;
        for (JsonObject object : objects(data)) {
            String name = object.get("name").getAsString();
            // A run that compares only results goes on while the states differ.
            for (int step = 0; step < failing && cex.compare() != Compare.RESULTS; step++) {
                assertThat(valuesAfter(object, step))
                        .as("%s after %d", name, step)
                        .noneMatch(JsonElement::isJsonArray);
            }
            List<JsonElement> values = valuesAfter(object, failing);
            for (int i = 0; i < values.size(); i++) {
                if (values.get(i) instanceof JsonArray pair) {
                    wrongValues++;
                    String specified = pair.get(0).getAsString();
                    // The specification may leave the access flag open, and lets a race make neighbours dirty.
                    String open = cex.ops().getLast() instanceof Raced ? " old| or young| dirty" : " old| or young";
                    assertThat(specified.replaceAll(open, ""))
                            .as(name)
                            .isEqualTo(reference.row(name, failing).get(i).replaceAll(open, ""));
                }
            }
        }
        boolean statesDiffer = cex.bug() != null
                && cex.divergence().failure() == FailureClass.DIVERGENCE
                && !cex.divergence().differences().stream().allMatch(Difference::isResult);
        if (cex.compare() != Compare.RESULTS) {
            assertThat(wrongValues > 0).as("a value is shown as wrong").isEqualTo(statesDiffer);
        }
    }

    /** Without the ghost state, which no design has. */
    private static List<JsonObject> objects(JsonObject data) {
        return data.getAsJsonArray("objects").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .filter(object -> !object.get("isExpected").getAsBoolean())
                .toList();
    }

    /** As the page's script finds them. */
    private static List<JsonElement> valuesAfter(JsonObject object, int step) {
        JsonObject values = object.getAsJsonObject("values");
        int changed = step;
        while (!values.has(String.valueOf(changed))) {
            changed = object.get("isEvent").getAsBoolean() ? 0 : changed - 1;
        }
        return values.getAsJsonArray(String.valueOf(changed)).asList();
    }
}
