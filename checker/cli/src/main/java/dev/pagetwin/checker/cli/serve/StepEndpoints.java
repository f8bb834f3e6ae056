package dev.pagetwin.checker.cli.serve;

import static dev.pagetwin.checker.cli.serve.HttpResponses.HTML;
import static dev.pagetwin.checker.cli.serve.HttpResponses.PLAIN_TEXT;
import static dev.pagetwin.checker.cli.serve.HttpResponses.send;
import static dev.pagetwin.checker.cli.serve.HttpResponses.sendHeaders;
import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_SEE_OTHER;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import dev.pagetwin.checker.cli.serve.Moves.SearchResult;
import dev.pagetwin.checker.cli.serve.PageRun.Headline;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.script.steps.BadLine;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import dev.pagetwin.checker.model.verdict.ModelEvidence;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Answers the requests that {@link StepServer} has permitted. */
final class StepEndpoints {
    /** A cancelled search needs a moment to notice. */
    private static final int SECONDS_TO_CANCEL = 3;

    private final ServedModel model;
    private final DesignVersions versions;
    private final Semaphore searchPermit = new Semaphore(1);

    /** Each change of the selection asks about the same text. */
    private volatile @Nullable Cached lastRun;

    private record Cached(int version, PageRun run) {}

    StepEndpoints(ServedModel model, DesignVersions versions) {
        this.model = model;
        this.versions = versions;
    }

    /** Answers a request. If that fails, sends the error message as plain text. */
    void answerOrExplain(HttpExchange exchange, String endpoint) throws IOException {
        try {
            answer(exchange, endpoint, Address.parse(exchange.getRequestURI().getRawQuery(), model.opened()));
        } catch (RuntimeException | LinkageError | VirtualMachineError e) {
            int status = isExpected(e) ? HTTP_BAD_REQUEST : HTTP_INTERNAL_ERROR;
            send(exchange, status, PLAIN_TEXT, Output.oneLine(messageOf(e)));
        }
    }

    private void answer(HttpExchange exchange, String endpoint, Address address) throws IOException {
        switch (endpoint) {
            case "" -> {
                if (exchange.getRequestURI().getRawQuery() == null) {
                    redirect(exchange, Address.urlOf(model.opened()));
                } else {
                    send(exchange, HTTP_OK, HTML, mainPage(address.steps()));
                }
            }
            case "next" ->
                send(exchange, HTTP_OK, HTML, ServedPages.offers(run(address.steps()), address.at(), address.page()));
            case "insert" -> {
                EditedText edited = Edits.insert(address, model.moves(), () -> run(address.steps()));
                send(exchange, HTTP_OK, PLAIN_TEXT, edited.answer());
            }
            case "change" ->
                send(exchange, HTTP_OK, PLAIN_TEXT, Edits.change(address).answer());
            case "search" -> search(exchange, address);
            case "download" ->
                download(exchange, PageRun.FILE_NAME, address.steps().text());
            case "counterexample" -> downloadCounterexample(exchange, run(address.steps()));
            case "version" -> send(exchange, HTTP_OK, PLAIN_TEXT, String.valueOf(versions.version()));
            case "controls.js", "revisions.js" ->
                send(exchange, HTTP_OK, "text/javascript", Resource.text(StepServer.class, endpoint));
            case "controls.css" -> send(exchange, HTTP_OK, "text/css", Resource.text(StepServer.class, "controls.css"));
            default ->
                send(
                        exchange,
                        HTTP_NOT_FOUND,
                        PLAIN_TEXT,
                        "there is no such page; open the address that pagetwin has printed");
        }
    }

    private PageRun run(StepText text) {
        int version = versions.version();
        Cached cached = lastRun;
        if (cached != null && cached.version() == version && cached.run().text().equals(text)) {
            return cached.run();
        }
        ServedModel saved = model.withDesign(versions.load());
        PageRun run = Watchdog.watch(() -> PageRun.of(saved, text));
        lastRun = new Cached(version, run);
        return run;
    }

    private String mainPage(StepText text) {
        while (true) {
            int version = versions.version();
            String html;
            try {
                html = ServedPages.mainPage(run(text), version);
            } catch (RuntimeException | LinkageError | VirtualMachineError e) {
                html = ServedPages.pageWithoutRun(text, headlineOf(e), lineToBlame(e, text), version);
            }
            // The source is read from its file, which after a save is not the code that ran.
            if (versions.version() == version) {
                return html;
            }
        }
    }

    /** The line that keeps the text from running at all, or 0 if no line does. */
    private int lineToBlame(Throwable e, StepText text) {
        if (e instanceof BadLine bad) {
            return bad.line();
        }
        if (!(e instanceof PageRun.Skipped || e instanceof Unsupported)) {
            return 0;
        }
        int longestThatRuns = 0;
        int shortestRefused = text.size();
        while (shortestRefused - longestThatRuns > 1) {
            int middle = (longestThatRuns + shortestRefused) / 2;
            if (runs(text.above(middle + 1))) {
                longestThatRuns = middle;
            } else {
                shortestRefused = middle;
            }
        }
        return longestThatRuns > 0 || runs(StepText.of("")) ? shortestRefused : 0;
    }

    private boolean runs(StepText text) {
        try {
            run(text);
            return true;
        } catch (BadInput | Unsupported | ReferenceBug | UnshrunkFailure _) {
            return false;
        }
    }

    private static Headline headlineOf(Throwable e) {
        List<String> lines = messageOf(e).lines().toList();
        String reason = lines.getFirst();
        ModelEvidence evidence = switch (e) {
            case PageRun.Skipped _ -> new Inapplicable(PageRun.FILE_NAME, reason);
            case Unsupported _ -> new Gaps(PageRun.FILE_NAME, reason);
            case ReferenceBug _, UnshrunkFailure _ -> new Diverged(PageRun.FILE_NAME, reason);
            default -> null;
        };
        String verdict = evidence == null
                ? Headline.ERROR
                : ModelVerdicts.judge(evidence).verdict().toString();
        return new Headline(verdict, reason, lines.subList(1, lines.size()));
    }

    private static boolean isExpected(Throwable e) {
        return e instanceof BadInput
                || e instanceof Unsupported
                || e instanceof ReferenceBug
                || e instanceof UnshrunkFailure;
    }

    private static String messageOf(Throwable e) {
        return isExpected(e) ? String.valueOf(e.getMessage()) : "internal error of pagetwin, " + e;
    }

    private static void redirect(HttpExchange exchange, String url) throws IOException {
        exchange.getResponseHeaders().set("Location", url);
        send(exchange, HTTP_SEE_OTHER, PLAIN_TEXT, "see the new address");
    }

    private static void downloadCounterexample(HttpExchange exchange, PageRun run) throws IOException {
        Counterexample cex = run.cex();
        if (cex == null) {
            throw new BadInput("these steps agree with the specification, so there is no counterexample");
        }
        download(exchange, cex.id() + Counterexamples.EXTENSION, Counterexamples.print(cex));
    }

    private static void download(HttpExchange exchange, String fileName, String text) throws IOException {
        exchange.getResponseHeaders().set("Content-Disposition", "attachment; filename=" + fileName);
        send(exchange, HTTP_OK, PLAIN_TEXT, text);
    }

    /**
     * Streams lines that begin with {@code progress}, {@code line}, {@code result} or {@code error}. The browser
     * cancels by closing the connection. Only a write notices that, so there are empty lines too.
     */
    private void search(HttpExchange exchange, Address address) throws IOException {
        int version = versions.version();
        PageRun run = run(address.steps());
        Position here = run.requirePositionAfter(address.at());
        if (!acquireSearchPermit()) {
            send(exchange, HTTP_UNAVAILABLE, PLAIN_TEXT, "another search is running; cancel it first");
            return;
        }
        PrintWriter lines = new PrintWriter(exchange.getResponseBody(), /* autoFlush= */ true, UTF_8);
        try {
            sendHeaders(exchange, HTTP_OK, PLAIN_TEXT, /* length= */ 0);
            Stop cancelled = () -> {
                lines.println();
                return lines.checkError();
            };
            SearchResult result = Watchdog.watch(() -> model.moves()
                    .search(here, here.select(address.page()), text -> lines.println("progress " + text), cancelled));
            if (versions.version() != version) {
                throw new BadInput("the design was saved during the search; search again");
            }
            Run failure = result.failure();
            if (failure != null) {
                lines.print(Edits.insertFailure(address, run, here, failure).answer());
            }
            lines.println("result " + Output.oneLine(result.message()));
        } catch (RuntimeException | LinkageError | VirtualMachineError e) {
            // The status has been sent already.
            lines.println("error " + Output.oneLine(messageOf(e)));
        } finally {
            searchPermit.release();
        }
    }

    private boolean acquireSearchPermit() {
        try {
            return searchPermit.tryAcquire(SECONDS_TO_CANCEL, TimeUnit.SECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
