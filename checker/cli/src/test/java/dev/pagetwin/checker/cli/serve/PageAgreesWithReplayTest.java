package dev.pagetwin.checker.cli.serve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.FrontEnds;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.model.check.StepFileOutcome;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Makes random edits, reloads and downloads. The system property {@code pagetwin.seed} gives other ones. */
class PageAgreesWithReplayTest {
    private static final int SESSIONS = 20;
    private static final int ACTIONS = 5;

    private static final List<String> START = List.of(("profile device=sync; mmap mte=yes; fault; stg tag=7; "
                    + "reclaim.add-to-swap; reclaim.unmap; reclaim.writeback; reclaim.drop; swapoff; finish; ldg = 7")
            .split("; "));

    private static final List<String> LINES = List.of(("fork; finish; ldg = 7; ldg = 3; stg tag=2; fault; munmap; "
                    + "mmap va=1; lazy-free.mark; madvise advice=pageout; unuse = rejected not-cached; finsh; "
                    + "# a;b&c=d+%41 <i>é; bounds granules=2; profile slotcache=off; swapoff # why; ---; 4 load")
            .split("; "));

    private final Design design = SeededBugs.named("unuse-forgets-restore").design();
    private final Random random = new Random(Long.getLong("pagetwin.seed", 1));
    private final Set<String> verdicts = new HashSet<>();

    @TempDir
    private Path temp;

    @Test
    void thePageAndReplayOfItsDownloadHaveTheSameStepsAndVerdict() throws Exception {
        ServedModel model = ServedModelLoader.openFile(null, design, Compare.STATE);
        try (StepServer server = StepServer.start(model, model::design);
                HttpClient client = HttpClient.newBuilder()
                        .followRedirects(HttpClient.Redirect.NORMAL)
                        .build()) {
            for (int session = 0; session < SESSIONS; session++) {
                editAtRandom(client, URI.create(server.address()));
            }
        }
        assertThat(verdicts).contains("PASS", "FAIL", "ERROR");
    }

    private void editAtRandom(HttpClient client, URI server) throws Exception {
        List<String> lines = new ArrayList<>(START.subList(0, START.size() - random.nextInt(8)));
        for (int action = 0; action < ACTIONS; action++) {
            String edited = get(client, server.resolve(nextAction(lines))).body();
            String steps = "steps=" + URLEncoder.encode(edited.replaceAll("(?m)^line [0-9]+ ", ""), UTF_8);
            HttpResponse<String> page = get(client, server.resolve("?" + steps));
            assertThat(get(client, page.uri()).body()).as("a reload").isEqualTo(page.body());

            String download = get(client, server.resolve("download?" + steps)).body();
            assertThat(download.lines()).containsExactlyInAnyOrderElementsOf(lines);
            // Settings go above the steps, and nothing else may move.
            assertThat(withoutSettings(download.lines().toList())).isEqualTo(withoutSettings(lines));
            lines = new ArrayList<>(download.lines().toList());
            assertAgrees(Jsoup.parse(page.body()), download);
        }
    }

    private static List<String> withoutSettings(List<String> lines) {
        return lines.stream()
                .filter(line -> !line.matches("(bounds|profile|#) .*"))
                .toList();
    }

    /** Returns a request, and makes the same edit in {@code lines}. */
    private String nextAction(List<String> lines) {
        String line = LINES.get(random.nextInt(LINES.size()));
        String text = "&text=" + URLEncoder.encode(line, UTF_8);
        int at = random.nextInt(lines.size() + 1);
        int kind = at == 0 ? 0 : random.nextInt(4);
        if (kind == 2) {
            lines.remove(at - 1);
            String query = queryOf(lines, at - 1);
            lines.add(at - 1, line);
            return "change" + query + text;
        }
        if (kind == 3) {
            lines.remove(at - 1);
            return "change" + queryOf(lines, at - 1);
        }
        String query = queryOf(lines, at);
        boolean replacesItsLike = line.matches("(bounds|profile) .*") && lines.removeIf(line::equals);
        lines.add(replacesItsLike ? 0 : at, line);
        return "insert" + query + text;
    }

    private static String queryOf(List<String> lines, int at) {
        return "?steps=" + URLEncoder.encode(new StepText(lines).text(), UTF_8) + "&at=" + at;
    }

    private void assertAgrees(Document page, String download) throws IOException {
        Path file = Files.writeString(temp.resolve("by-hand.steps"), download);
        String verdict = page.select("h1[data-verdict]").attr("data-verdict");
        verdicts.add(verdict);
        assertThat(page.select("#lines .row .text"))
                .map(text -> text.wholeText())
                .containsExactlyElementsOf(download.lines().toList());
        RunResult replayed;
        try {
            replayed = replay(file);
        } catch (BadInput refusal) {
            if (verdict.isEmpty()) {
                assertThat(refusal).hasMessageContaining("found 0 steps");
                return;
            }
            assertThat(verdict).as(download).isEqualTo("ERROR");
            String[] lineAndReason = page.select("h1[data-verdict] span").text().split(": ", 2);
            assertThat(refusal).hasMessageContainingAll(lineAndReason[0].replace("line ", ".steps:"), lineAndReason[1]);
            return;
        }
        assertThat(verdict).as(download).isEqualTo(replayed.verdict().toString());
        assertThat(page.select("#steps [data-line]").eachAttr("data-line"))
                .as(download)
                .isEqualTo(stepsOfReplay(file));
    }

    /** An interrupt once the file has begun saves the time for shrinking. */
    private RunResult replay(Path file) {
        AtomicBoolean hasBegun = new AtomicBoolean();
        RunContext context = new FrontEnds(temp).context((_, _, _) -> hasBegun.set(true), hasBegun::get);
        return new FileCheck(design, Compare.STATE, context).run(List.of(file));
    }

    private List<String> stepsOfReplay(Path file) {
        Run run = switch (StepFileOutcome.of(CexFiles.readUnparsed(file), design, Compare.STATE)) {
            case StepFileOutcome.Agreed agreed -> agreed.run();
            case StepFileOutcome.Diverged diverged -> diverged.run();
            case StepFileOutcome.Skipped _ -> new Run(List.of(), List.of(), null);
        };
        return run.ops().stream().map(OpText::of).toList();
    }

    private static HttpResponse<String> get(HttpClient client, URI address) throws Exception {
        HttpResponse<String> response =
                client.send(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response;
    }
}
