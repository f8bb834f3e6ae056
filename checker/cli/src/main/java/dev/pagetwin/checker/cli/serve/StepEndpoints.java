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
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.script.steps.StepFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Answers the HTTP requests of {@code show --serve}, after {@link StepServer} has checked that they are permitted.
 * {@link #answer} lists the endpoints.
 *
 * <p>The user runs the model of the kernel in a browser, one operation (a <em>step</em>) at a time. The server keeps no
 * run between requests. Instead, the URL of each request lists all steps so far ({@link StepQuery}). Replaying them on
 * a newly booted model gives a {@link ChosenRun}.
 *
 * <p>The URL may also select a page of memory. The server then offers and searches only steps near that page.
 */
final class StepEndpoints {
    /** How long a new search waits for the previous search to end. A cancelled search needs a moment to notice. */
    private static final int SECONDS_TO_CANCEL = 3;

    /**
     * What the command line has opened: the design (the implementation under test), the size of the machine, and any
     * first steps.
     */
    private final ServedModel servedModel;

    /** Allows only one {@link #search} for a failure at a time. */
    private final Semaphore searchPermit = new Semaphore(1);

    StepEndpoints(ServedModel servedModel) {
        this.servedModel = servedModel;
    }

    /** Answers a request. If that fails, sends the error message as plain text. */
    void answerOrExplain(HttpExchange exchange, String endpoint) throws IOException {
        try {
            answer(exchange, endpoint, StepQuery.parse(exchange.getRequestURI().getRawQuery()));
        } catch (RuntimeException | LinkageError | VirtualMachineError e) {
            send(exchange, isUsersError(e) ? HTTP_BAD_REQUEST : HTTP_INTERNAL_ERROR, PLAIN_TEXT, errorLine(e));
        }
    }

    /** Whether the request is invalid or asks for something unsupported. Any other error is a bug in pagetwin. */
    private static boolean isUsersError(Throwable e) {
        return e instanceof BadInput || e instanceof Unsupported;
    }

    private static String errorLine(Throwable e) {
        return Output.oneLine(isUsersError(e) ? String.valueOf(e.getMessage()) : "internal error of pagetwin, " + e);
    }

    /**
     * Serves one endpoint:
     *
     * <ul>
     *   <li>the empty name is the main web page;
     *   <li>{@code next} is the HTML fragment with the possible next steps;
     *   <li>{@code take} adds what the user has typed or clicked to the run, and redirects to the longer run's URL;
     *   <li>{@code search} looks for further steps that make the run fail;
     *   <li>{@code download} is the run as a file.
     * </ul>
     */
    private void answer(HttpExchange exchange, String endpoint, StepQuery query) throws IOException {
        switch (endpoint) {
            case "" -> sendMainPage(exchange, query);
            case "next" -> {
                ChosenRun run = replay(query);
                SelectedPage selectedPage = PageSelector.select(run, query.selectedPageName());
                send(exchange, HTTP_OK, HTML, ServedPages.nextStepsFragment(run, selectedPage, query));
            }
            case "take" -> {
                ChosenRun run = replay(query);
                run.takeTypedLine(query.typedLine(), query.selectedPageName());
                exchange.getResponseHeaders().set("Location", query.urlOf(run));
                send(exchange, HTTP_SEE_OTHER, PLAIN_TEXT, "taken");
            }
            case "search" -> search(exchange, query);
            case "download" -> download(exchange, replay(query));
            case "controls.js" ->
                send(exchange, HTTP_OK, "text/javascript", Resource.text(StepServer.class, "controls.js"));
            case "controls.css" -> send(exchange, HTTP_OK, "text/css", Resource.text(StepServer.class, "controls.css"));
            default ->
                send(
                        exchange,
                        HTTP_NOT_FOUND,
                        PLAIN_TEXT,
                        "there is no such page; open the address that pagetwin has printed");
        }
    }

    /** Boots a new machine, and runs the steps of the URL on it. */
    private ChosenRun replay(StepQuery query) {
        return query.replayOn(query.boot(servedModel));
    }

    /** Sends the main page. If the URL has an invalid step, the page shows the error and the steps before it. */
    private void sendMainPage(HttpExchange exchange, StepQuery query) throws IOException {
        ChosenRun run = query.boot(servedModel);
        String error = "";
        try {
            query.replayOn(run);
            // The result is not needed. The call throws if the URL selects a page of memory that does not exist.
            PageSelector.select(run, query.selectedPageName());
        } catch (BadInput e) {
            error = errorLine(e);
        }
        send(exchange, HTTP_OK, HTML, ServedPages.mainPage(run, error));
    }

    /**
     * Sends the run as a file: a counterexample if the run has failed, and otherwise a step file, which just lists the
     * steps.
     */
    private static void download(HttpExchange exchange, ChosenRun run) throws IOException {
        String fileName;
        String text;
        if (run.hasFailed()) {
            Counterexample counterexample = run.counterexample();
            fileName = counterexample.id() + Counterexamples.EXTENSION;
            text = Counterexamples.print(counterexample);
        } else {
            fileName = "by-hand" + StepFile.EXTENSION;
            text = run.stepFile();
        }
        exchange.getResponseHeaders().set("Content-Disposition", "attachment; filename=" + fileName);
        send(exchange, HTTP_OK, PLAIN_TEXT, text);
    }

    /**
     * Searches for a few further steps that make the run fail. The response is a stream of lines, each of which begins
     * with {@code progress}, {@code found}, {@code result} or {@code error}.
     *
     * <p>The browser cancels the search by closing the connection. The next write then fails, so
     * {@link PrintWriter#checkError} returns true, which stops the search.
     */
    private void search(HttpExchange exchange, StepQuery query) throws IOException {
        ChosenRun run = replay(query);
        SelectedPage selectedPage = PageSelector.select(run, query.selectedPageName());
        if (!acquireSearchPermit()) {
            send(exchange, HTTP_UNAVAILABLE, PLAIN_TEXT, "another search is running; cancel it first");
            return;
        }
        PrintWriter lines = new PrintWriter(exchange.getResponseBody(), /* autoFlush= */ true, UTF_8);
        try {
            sendHeaders(exchange, HTTP_OK, PLAIN_TEXT, /* length= */ 0);
            NearestFailure nearest = NearestFailure.search(
                    run,
                    selectedPage,
                    NearestFailure.DEFAULT_BUDGET,
                    text -> lines.println("progress " + text),
                    /* stop= */ lines::checkError);
            // Null if the search has found no failure.
            ChosenRun failingRun = nearest.failingRun();
            if (failingRun != null) {
                lines.println("found " + query.urlOf(failingRun));
            }
            lines.println("result " + nearest.message());
        } catch (RuntimeException | LinkageError | VirtualMachineError e) {
            // The status has been sent already, so report the error in the stream.
            lines.println("error " + errorLine(e));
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
