package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.common.result.ExitCode;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.w3c.dom.Element;
import org.xml.sax.InputSource;

/** The report files that the commands export. */
class ExportsTest {
    private static final String BUG = "free-keeps-flag";

    @TempDir
    private static Path hunted;

    private static Path file;
    private static CliRun hunt;

    @TempDir
    private Path temp;

    private static CliRun hunt(Path directory) {
        return CliRun.of(
                "hunt",
                BUG,
                "--seed",
                1,
                "--steps",
                50_000,
                "--html",
                directory.resolve("pages"),
                "--junit-xml",
                directory.resolve("junit.xml"),
                "--sarif",
                directory.resolve("out.sarif"),
                "--json");
    }

    @BeforeAll
    static void hunt() {
        hunt = hunt(hunted);
        file = hunted.resolve("pages").resolve(BUG + ".cex");
    }

    private static Element xml(Path file) throws Exception {
        String text = Files.readString(file);
        return DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(new InputSource(new StringReader(text)))
                .getDocumentElement();
    }

    private static JsonObject json(Path file) throws IOException {
        return JsonParser.parseString(Files.readString(file)).getAsJsonObject();
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(f -> String.valueOf(f.getFileName())).sorted().toList();
        }
    }

    // ---- pages

    @Test
    void huntWritesReportCounterexampleAndIndex() throws IOException {
        assertThat(hunt.code()).isEqualTo(ExitCode.PASS);
        assertThat(names(hunted.resolve("pages"))).containsExactly(BUG + ".cex", BUG + ".html", "index.html");
        assertThat(Files.readString(hunted.resolve("pages/index.html")))
                .contains("<a href=\"" + BUG + ".html\">", "PASS: 1 of 1 bug found");
        assertThat(Files.readString(hunted.resolve("pages").resolve(BUG + ".html")))
                .contains(">FAIL</b>", " replay ", BUG + ".cex");
        assertThat(CliRun.of("replay", file).code()).isEqualTo(ExitCode.PASS);
    }

    @Test
    @Tag("slow")
    void reportsAreReproducible() throws IOException {
        hunt(temp);
        for (String name : List.of("junit.xml", "pages/" + BUG + ".html", "pages/" + BUG + ".cex")) {
            // The page's replay command names its own directory, which changes its digest.
            String digest = "<!-- pagetwin \\w+ -->";
            assertThat(Files.readString(temp.resolve(name))
                            .replace(temp.toString(), hunted.toString())
                            .replaceAll(digest, ""))
                    .as(name)
                    .isEqualTo(Files.readString(hunted.resolve(name)).replaceAll(digest, ""));
        }
    }

    @Test
    void showWritesAnHtmlReport() throws IOException {
        Path page = temp.resolve("new/page.html");
        CliRun result = CliRun.of("show", file, "--html", page);
        assertThat(result).isEqualTo(new CliRun(ExitCode.PASS, "written to " + page + System.lineSeparator(), ""));
        String text = Files.readString(page);
        CliRun.of("show", file, "--html", page, "--quiet");
        assertThat(page).hasContent(text);
        assertThat(names(temp.resolve("new"))).containsExactly("page.html");
    }

    @Test
    void exploreWritesAReportOfTheShortestCounterexample() throws IOException {
        CliRun result = CliRun.of(
                "explore",
                "--bug",
                BUG,
                "--out",
                temp.resolve("out"),
                "--html",
                temp.resolve("pages"),
                "--junit-xml",
                temp.resolve("junit.xml"),
                "--sarif",
                temp.resolve("out.sarif"),
                "--quiet");
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(names(temp.resolve("pages"))).containsExactly(BUG + ".cex", BUG + ".html", "index.html");
        assertThat(temp.resolve("pages/index.html")).content().contains("New states at each depth", "shortest");
        assertThat(json(temp.resolve("out.sarif")).toString()).contains("out/" + BUG + ".cex");
    }

    @Test
    @Tag("slow")
    void checkOfABuggyDesignWritesAReportAndFails() throws Exception {
        CliRun.committed(temp, "unuse-forgets-restore");
        CliRun result = CliRun.of(
                "check",
                "--design",
                ForgetfulDesign.class.getName(),
                "--seed",
                1,
                "--steps",
                50_000,
                "--out",
                temp,
                "--html",
                temp.resolve("pages"),
                "--junit-xml",
                temp.resolve("junit.xml"),
                "--sarif",
                temp.resolve("out.sarif"),
                "--quiet",
                "--counterexamples",
                temp);
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(names(temp.resolve("pages")))
                .as("the index, a report of each failure, and the new counterexample")
                .hasSize(4)
                .contains("index.html");
        Element suite = (Element) xml(temp.resolve("junit.xml")).getFirstChild().getNextSibling();
        assertThat(suite.getAttribute("failures"))
                .as("the random search and the replay")
                .isEqualTo("2");
        Element failure = (Element) suite.getElementsByTagName("failure").item(0);
        assertThat(failure.getAttribute("message")).contains("process A reads tag 0");
        assertThat(failure.getTextContent()).contains("to replay: ");
    }

    // ---- reports for build servers

    @Test
    void junitXmlHasACaseForEachBug() throws Exception {
        Element suite =
                (Element) xml(hunted.resolve("junit.xml")).getFirstChild().getNextSibling();
        assertThat(suite.getAttribute("tests")).isEqualTo("1");
        assertThat(suite.getAttribute("failures")).isEqualTo("0");
        Element test = (Element) suite.getElementsByTagName("testcase").item(0);
        assertThat(test.getAttribute("name")).isEqualTo(BUG);
        CliRun.of("hunt", "unuse-forgets-restore", "--steps", 3, "--junit-xml", temp.resolve("none.xml"));
        assertThat(temp.resolve("none.xml")).content().contains("errors=\"1\"", "not found in ");
    }

    @Test
    void replayReportsStaleAndUnreadableCounterexamples() throws Exception {
        Files.writeString(
                temp.resolve("other.cex"),
                Files.readString(file).replace("bug      " + BUG, "bug      zero-page-keeps-old-tags"));
        Files.writeString(temp.resolve("bad.cex"), "cex 2\n");
        Path xml = temp.resolve("out.xml");
        Path sarif = temp.resolve("out.sarif");
        CliRun result = CliRun.of(
                "replay",
                file,
                temp.resolve("other.cex"),
                temp.resolve("bad.cex"),
                "--junit-xml",
                xml,
                "--sarif",
                sarif);
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        Element suite = (Element) xml(xml).getFirstChild().getNextSibling();
        assertThat(suite.getAttribute("tests")).isEqualTo("3");
        assertThat(suite.getAttribute("failures")).isEqualTo("1");
        assertThat(suite.getAttribute("errors")).isEqualTo("1");
        assertThat(json(sarif).getAsJsonArray("runs").get(0).getAsJsonObject().getAsJsonArray("results"))
                .hasSize(2);
    }

    @Test
    void sarifCodeFlowPointsAtTheCounterexampleLines() throws IOException {
        JsonObject run =
                json(hunted.resolve("out.sarif")).getAsJsonArray("runs").get(0).getAsJsonObject();
        assertThat(run.getAsJsonObject("automationDetails").get("id").getAsString())
                .isEqualTo("pagetwin/hunt/");
        JsonObject result = run.getAsJsonArray("results").get(0).getAsJsonObject();
        assertThat(result.get("ruleId").getAsString()).isEqualTo("FreePageHasNoState");
        int rule = result.get("ruleIndex").getAsInt();
        assertThat(run.getAsJsonObject("tool")
                        .getAsJsonObject("driver")
                        .getAsJsonArray("rules")
                        .get(rule)
                        .getAsJsonObject()
                        .get("id")
                        .getAsString())
                .isEqualTo("FreePageHasNoState");
        List<String> lines = Files.readAllLines(file);
        assertThat(lines.get(line(result.getAsJsonArray("locations").get(0).getAsJsonObject()) - 1))
                .startsWith("diverge ");
        var steps = result.getAsJsonArray("codeFlows")
                .get(0)
                .getAsJsonObject()
                .getAsJsonArray("threadFlows")
                .get(0)
                .getAsJsonObject()
                .getAsJsonArray("locations");
        assertThat(steps).hasSize(4);
        for (int i = 0; i < steps.size(); i++) {
            int line = line(steps.get(i).getAsJsonObject().getAsJsonObject("location"));
            assertThat(lines.get(line - 1)).startsWith((i + 1) + " ");
        }
    }

    private static int line(JsonObject location) {
        return location.getAsJsonObject("physicalLocation")
                .getAsJsonObject("region")
                .get("startLine")
                .getAsInt();
    }

    // ---- other forms of one file

    @Test
    void itfHasAStateAfterEachStepWithTheActionTaken() throws IOException {
        Path itf = temp.resolve("a.itf.json");
        CliRun.of("show", file, "--itf", itf, "--quiet");
        JsonObject json = json(itf);
        assertThat(json.getAsJsonObject("#meta").get("format").getAsString()).isEqualTo("ITF");
        var states = json.getAsJsonArray("states");
        assertThat(states).hasSize(5);
        for (int i = 0; i < states.size(); i++) {
            JsonObject state = states.get(i).getAsJsonObject();
            JsonObject meta = state.getAsJsonObject("#meta");
            assertThat(meta.get("index").getAsInt()).isEqualTo(i);
            assertThat(meta.has("action")).isEqualTo(i > 0);
            json.getAsJsonArray("vars")
                    .forEach(name -> assertThat(state.has(name.getAsString())).isTrue());
        }
        JsonObject first = states.get(1).getAsJsonObject();
        assertThat(first.getAsJsonObject("#meta").get("action").getAsString()).isEqualTo("mmap");
        assertThat(first.getAsJsonObject("#meta")
                        .getAsJsonObject("arguments")
                        .get("mm")
                        .getAsString())
                .isEqualTo("A");
        JsonObject last = states.get(4).getAsJsonObject();
        assertThat(last.get("spec")).isNotEqualTo(last.get("impl"));
        assertThat(states.get(3).getAsJsonObject().get("spec"))
                .isEqualTo(states.get(3).getAsJsonObject().get("impl"));
    }

    @Test
    void itfHasWhatTheDesignReturnedAndTheExpectedResultWhereThatDiffers() throws IOException {
        Path itf = temp.resolve("a.itf.json");
        CliRun.of("show", "failed-save-reports-success", "--itf", itf, "--quiet");
        List<JsonObject> steps = json(itf).getAsJsonArray("states").asList().stream()
                .map(state -> state.getAsJsonObject().getAsJsonObject("#meta"))
                .toList();
        assertThat(steps).filteredOn(step -> step.has("expected")).containsExactly(steps.getLast());
        assertThat(steps.getLast().get("result").getAsString()).isEqualTo("ok");
        assertThat(steps.getLast().get("expected").getAsString()).isEqualTo("failed ENOMEM");
    }

    /** These runs stop inside copy-on-write and mremap, whose states have a field that Java calls {@code from}. */
    @ParameterizedTest
    @ValueSource(strings = {"cow-forgets-tags", "set-keeps-cont"})
    void itfUsesOnlyNamesThatPythonAccepts(String bug) throws IOException {
        Path itf = temp.resolve("a.itf.json");
        CliRun.of("show", bug, "--itf", itf, "--quiet");
        assertThat(json(itf).get("states").toString())
                .contains("{\"tag\":\"Absent\",\"value\":{}}", "{\"tag\":\"Present\",", "\"source\":")
                .doesNotContainPattern("\"tag\":\"(None|[^\"]*-[^\"]*)\",\"value\"")
                .doesNotContainPattern("\"(from|in|is|as|with|global|pass)\":");
    }

    @Test
    void showJsonAndQuietSayLittle() {
        assertThat(CliRun.of("show", file, "--quiet").out().lines())
                .hasSize(1)
                .first()
                .asString()
                .startsWith(BUG + ": the tags that process A stored at v0 are lost");
        assertThat(CliRun.of("show", file).out()).doesNotContain("\u001b");
    }

    @Test
    void shrinkWritesMachineReadableResults() {
        CliRun result = CliRun.of("shrink", file, "--out", temp.resolve("short"), "--json");
        JsonObject json = JsonParser.parseString(result.out()).getAsJsonObject();
        assertThat(json.get("before").getAsInt()).isEqualTo(json.get("after").getAsInt());
        assertThat(json.getAsJsonObject("counterexample").get("id").getAsString())
                .isEqualTo(BUG);
    }

    // ---- bad places

    @Test
    void rejectsUnwritableOutputsBeforeTheRun() throws IOException {
        Path blocker = Files.writeString(temp.resolve("a"), "");
        assertBadInput(
                blocker.resolve("x") + ": cannot be written to, " + blocker + " is not a directory",
                "hunt",
                BUG,
                "--html",
                blocker.resolve("x"));
        assertBadInput(
                blocker + ": cannot be written to, " + blocker + " is not a directory",
                "check",
                "--junit-xml",
                blocker.resolve("x"));
        assertBadInput(
                "--sarif " + temp + ": found a directory, expected the name of a file", "explore", "--sarif", temp);
        assertBadInput(
                "--html " + temp + ": found a directory, expected the name of a file", "show", file, "--html", temp);
        assertThat(names(temp)).containsExactly("a");
    }

    private static void assertBadInput(String line, Object... args) {
        assertThat(CliRun.of(args))
                .isEqualTo(new CliRun(ExitCode.BAD_INPUT, "", "pagetwin: " + line + System.lineSeparator()));
    }

    // ---- shells and manuals

    @Test
    void completionKnowsEveryCommand() {
        CliRun result = CliRun.of("completion");
        assertThat(result.code()).isZero();
        assertThat(result.out()).startsWith("#!").contains("complete -F", "check", "explore", "show", "--html");
    }

    @Test
    void fileArgumentsCompleteToBugNames() throws Exception {
        Path script = Files.writeString(
                temp.resolve("completion"), CliRun.of("completion").out());
        for (String command : List.of("show", "replay", "shrink")) {
            Process bash = new ProcessBuilder(
                            "bash",
                            "-c",
                            ". " + script + "; COMP_WORDS=(pagetwin " + command
                                    + " unuse-forgets-r); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _complete_pagetwin 2> /dev/null; echo ${COMPREPLY[@]}")
                    .start();
            assertThat(new String(bash.getInputStream().readAllBytes()))
                    .as(command)
                    .isEqualTo("unuse-forgets-restore\n");
        }
    }
}
