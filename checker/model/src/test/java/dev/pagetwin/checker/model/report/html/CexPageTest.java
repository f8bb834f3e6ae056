package dev.pagetwin.checker.model.report.html;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.harrel.jsonschema.Validator;
import dev.harrel.jsonschema.ValidatorFactory;
import dev.harrel.jsonschema.providers.GsonNode;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.report.Text;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.Compare;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the HTML of a counterexample report. {@code PagesInBrowserTest} tests its behaviour. */
class CexPageTest {
    private static final int MAX_BYTES = 320_000;
    private static final Pattern DATA =
            Pattern.compile("<script type=\"application/json\" id=\"data\">(.*?)</script>", Pattern.DOTALL);
    private static final Pattern TAG = Pattern.compile("</?([a-z0-9]+)\\b");

    private static JsonObject data(String page) {
        Matcher block = DATA.matcher(page);
        assertThat(block.find()).isTrue();
        return JsonParser.parseString(block.group(1)).getAsJsonObject();
    }

    private static int bytes(String page) {
        return page.getBytes(StandardCharsets.UTF_8).length;
    }

    @Test
    @Tag("slow")
    void everyReportIsSmallSelfContainedAndShowsBothSides() throws Exception {
        Validator validator = new ValidatorFactory()
                .withJsonNodeFactory(new GsonNode.Factory())
                .createValidator();
        URI schema = validator.registerSchema(Resource.text(CexPage.class, "schema.json"));
        assertThat(validator.validate(schema, "{}").getErrors()).isNotEmpty();
        for (Counterexample cex : Pages.committed()) {
            CexReportData report = Pages.report(cex);
            String page = CexPage.of(report);
            cellsAreSplitWhereTheSidesDifferAndOnlyThere(cex, report);
            assertThat(bytes(page)).as(cex.id()).isLessThan(MAX_BYTES);
            assertThat(page)
                    .as(cex.id())
                    .contains(" at step " + cex.steps().size(), "id=\"step-1\"")
                    .doesNotContain("://", " src=", "@import", "url(", "Run again for this page");
            assertThat(validator.validate(schema, data(page)).getErrors())
                    .as(cex.id())
                    .isEmpty();
        }
    }

    @Test
    void reportIsDeterministic() throws Exception {
        Counterexample cex = Pages.of("unuse-forgets-restore");
        assertThat(Pages.page(cex)).isEqualTo(Pages.page(cex));
    }

    @Test
    void theReportMatchesTheCounterexample() throws Exception {
        String page = Pages.page(Pages.of("unuse-forgets-restore"));
        assertThat(page)
                .contains("<h1 dir=\"auto\">swapoff maps a page again with tag 0 instead of the saved one</h1>")
                .contains("The implementation is wrong: it diverges at step 10 and breaks ProgramReadsItsTags")
                .contains(
                        "<span class=\"spec\"><b>spec</b> tags 1</span> <span class=\"impl\"><b>impl</b> tags 0</span>")
                .contains("p0 is exclusive, has tags 1 in the specification but has tags 0 in the implementation.")
                .contains("<code>0x")
                .contains("10 of 48 steps, shortest possible.");
    }

    private static void cellsAreSplitWhereTheSidesDifferAndOnlyThere(Counterexample cex, CexReportData report) {
        RecordedRun.Frame end = report.recording().frames().get(report.steps());
        boolean differs = end.impl() != null && !end.spec().equals(end.impl());
        Set<Integer> split = new TreeSet<>();
        report.lanes()
                .forEach(lane -> lane.changes().stream()
                        .filter(change -> change.attributes().stream().anyMatch(attribute -> attribute.impl() != null))
                        .forEach(change -> split.add(change.step())));
        // Where states are compared, the first difference ends the run.
        if (cex.compare() == Compare.STATE) {
            assertThat(split).as(cex.id()).isSubsetOf(differs ? Set.of(report.steps()) : Set.of());
        }
    }

    @Test
    void brokenPropertyIsMarkedAtTheLastStepAndNowhereElse() throws Exception {
        CexReportData report = Pages.report(Pages.of("unuse-forgets-restore"));
        for (Marks row : report.marks()) {
            boolean broken =
                    Set.of("ProgramReadsItsTags", "TagStateIsWellFormed").contains(row.name());
            assertThat(row.broken()).as(row.name()).isEqualTo(broken);
            assertThat(row.marks()).hasSize(11);
            assertThat(row.marks().subList(0, 10)).doesNotContain(Marks.Mark.BROKEN);
        }
    }

    @Test
    void everyOperationIsListedAsEnabledOrRejected() throws Exception {
        CexReportData report = Pages.report(Pages.of("unuse-forgets-restore"));
        assertThat(report.possible()).hasSize(10);
        for (List<EnabledOps> kinds : report.possible()) {
            assertThat(kinds).isNotEmpty().allSatisfy(kind -> {
                int stopped = kind.stopped().values().stream().mapToInt(n -> n).sum();
                assertThat(kind.possible() + stopped).as(kind.name()).isEqualTo(kind.combinations());
            });
        }
        assertThat(report.possible().get(9))
                .anySatisfy(kind -> assertThat(kind)
                        .isEqualTo(new EnabledOps("unuse", 2, 1, List.of("mm=A va=v0"), Map.of("no-such-mm", 1))));
    }

    // ---- bad text

    private static final String HOSTILE =
            "</script><script>alert(1)</script><img src=x onerror=alert(2)> \"'`&amp; {{title}} "
                    + "{{{style}}} \u05e9\u05dc\u05d5\u05dd \u0645\u0631\u062d\u0628\u0627 ]]> <!-- \\u003c";

    @Test
    void escapesTextFromTheCounterexample() throws Exception {
        Counterexample plain = Pages.of("unuse-forgets-restore");
        List<String> description = new ArrayList<>();
        for (int i = 0; i < 140; i++) {
            description.add((i + " <b>\"'&" + "x".repeat(90)).substring(0, 76));
        }
        Counterexample cex = Pages.described(plain, HOSTILE, description, HOSTILE);
        String page = Pages.page(cex);
        assertThat(String.join("", description)).hasSizeGreaterThan(10_000);
        assertThat(tags(page)).isEqualTo(tags(Pages.page(Pages.described(plain, "plain", List.of("plain"), "plain"))));
        JsonObject about = data(page).getAsJsonObject("counterexample");
        assertThat(about.get("title").getAsString()).isEqualTo(HOSTILE);
        assertThat(about.get("why").getAsString()).isEqualTo(HOSTILE);
        assertThat(about.getAsJsonArray("description")).hasSize(140);
        assertThat(bytes(page)).isLessThan(MAX_BYTES);
    }

    /** Counts the start and end tags of each element. */
    private static Map<String, Long> tags(String page) {
        return TAG.matcher(page)
                .results()
                .collect(Collectors.groupingBy(m -> m.group(), TreeMap::new, Collectors.counting()));
    }

    @Test
    void bidiControlCharactersAreVisible() {
        assertThat(Text.visible("a\u202eb\u200fc\u0007\n")).isEqualTo("a<U+202E>b<U+200F>c<U+0007><U+000A>");
        assertThat(Text.visible("\u05e9\u05dc \ud83d\ude00")).isEqualTo("\u05e9\u05dc \ud83d\ude00");
    }

    @Test
    void onlyOurOwnTextIsUnescapedInTemplates() {
        Set<String> raw = new TreeSet<>();
        Stream.of("head", "cex", "part", "run", "sections").forEach(name -> {
            Matcher triple = Pattern.compile("\\{\\{(\\{|&)\\s*([^}]*)}")
                    .matcher(Resource.text(
                            Set.of("head", "run", "sections").contains(name) ? Templates.class : CexPage.class,
                            name + ".mustache"));
            while (triple.find()) {
                raw.add(triple.group(2));
            }
        });
        assertThat(raw).containsExactly("controls", "data", "plot", "script", "style");
    }

    // ---- large machines, long runs

    @Test
    @Tag("slow")
    void largestMachineIsStillASmallPage() throws Exception {
        Counterexample small = Pages.of("unuse-forgets-restore");
        String text = Counterexamples.print(small)
                .replaceFirst(
                        "(?m)^bounds .*$",
                        "bounds   tiny-unuse mms=26 vas=1024 pages=1024 slots=1024 granules=256 tags=16 data=2");
        String page = Pages.page(Counterexamples.parse("large.cex", text));
        assertThat(bytes(page)).isLessThan(MAX_BYTES);
        assertThat(page).contains("p0 is exclusive", "Other fields that change during the run", "they were not tried");
    }

    @Test
    @Tag("slow")
    void longRunIsStillASmallPage() {
        Counterexample cex = Pages.longRun(2000);
        assertThat(cex.steps()).hasSizeGreaterThan(2000);
        String page = Pages.page(cex);
        assertThat(bytes(page)).isLessThan(MAX_BYTES);
        assertThat(data(page).getAsJsonArray("steps")).hasSize(cex.steps().size());
        assertThat(page).contains("stepping shows the others");
    }

    @Test
    void anInvariantOfStepsIsMarkedToo() throws Exception {
        assertThat(Pages.report(Pages.of("unmap-ignores-mlock")).marks())
                .filteredOn(Marks::broken)
                .extracting(Marks::name)
                .containsExactly("MlockedPageStays");
    }
}
