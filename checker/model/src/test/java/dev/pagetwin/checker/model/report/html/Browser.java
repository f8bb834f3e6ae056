package dev.pagetwin.checker.model.report.html;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.pagetwin.checker.common.host.Resource;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** Drives one headless Chromium tab through the DevTools protocol. */
public final class Browser implements AutoCloseable {
    private static final int SECONDS = 240;

    private final Process process;
    private final WebSocket socket;
    private final String session;
    private final AtomicInteger ids = new AtomicInteger();
    private final Map<Integer, CompletableFuture<JsonObject>> answers = new ConcurrentHashMap<>();
    private final List<JsonObject> events = Collections.synchronizedList(new ArrayList<>());

    private Browser(Process process, String address) {
        this.process = process;
        this.socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(URI.create(address), new Listener())
                .join();
        String target = call("", "Target.createTarget", "{\"url\": \"about:blank\"}")
                .get("targetId")
                .getAsString();
        this.session = call("", "Target.attachToTarget", "{\"targetId\": \"" + target + "\", \"flatten\": true}")
                .get("sessionId")
                .getAsString();
        for (String domain : List.of("Page", "Runtime", "Log", "Network")) {
            call(domain + ".enable", "{}");
        }
    }

    /** Starts the browser with a private profile directory. */
    public static Browser start(String program, Path directory) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                program,
                "--headless",
                "--disable-gpu",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--hide-scrollbars",
                "--remote-debugging-port=0",
                "--user-data-dir=" + directory));
        // Chromium refuses to start its sandbox as root.
        if (System.getProperty("user.name").equals("root")) {
            command.add("--no-sandbox");
        }
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("browser.log").toFile())
                .start();
        Path port = directory.resolve("DevToolsActivePort");
        for (int i = 0; i < SECONDS * 20 && !(Files.exists(port) && Files.size(port) > 0); i++) {
            Thread.sleep(50);
        }
        List<String> lines = Files.readAllLines(port);
        return new Browser(process, "ws://127.0.0.1:" + lines.get(0) + lines.get(1));
    }

    private final class Listener implements WebSocket.Listener {
        private final StringBuilder open = new StringBuilder();

        @Override
        public CompletionStage<?> onText(WebSocket from, CharSequence data, boolean last) {
            open.append(data);
            if (last) {
                JsonObject message = JsonParser.parseString(open.toString()).getAsJsonObject();
                open.setLength(0);
                if (message.has("id")) {
                    answers.remove(message.get("id").getAsInt()).complete(message);
                } else {
                    events.add(message);
                }
            }
            from.request(1);
            return null;
        }
    }

    private JsonObject call(String inSession, String method, String params) {
        int id = ids.incrementAndGet();
        JsonObject message = new JsonObject();
        message.addProperty("id", id);
        message.addProperty("method", method);
        message.add("params", JsonParser.parseString(params));
        if (!inSession.isEmpty()) {
            message.addProperty("sessionId", inSession);
        }
        CompletableFuture<JsonObject> answer = new CompletableFuture<>();
        answers.put(id, answer);
        socket.sendText(message.toString(), true).join();
        JsonObject got = answer.orTimeout(SECONDS, TimeUnit.SECONDS).join();
        if (got.has("error")) {
            throw new AssertionError(method + ": " + got.get("error"));
        }
        return got.getAsJsonObject("result");
    }

    JsonObject call(String method, String params) {
        return call(session, method, params);
    }

    /** Clears recorded events, opens a page and waits for it to load. */
    public void open(String address) throws InterruptedException {
        call("Page.navigate", "{\"url\": \"about:blank\"}");
        events.clear();
        call("Page.navigate", "{\"url\": \"" + address + "\"}");
        await("document.readyState === 'complete' && location.href !== 'about:blank'");
    }

    /** Clicks a link and waits for the next page to load. A script cannot tell: it fails if its page goes away. */
    public void follow(String selector) throws InterruptedException {
        load(selector, () -> click(selector));
    }

    /** Like {@link #follow}, for a key. */
    public void pressAndLoad(String key) throws InterruptedException {
        load(key, () -> press(key));
    }

    private void load(String cause, Runnable action) throws InterruptedException {
        int loaded = events("Page.loadEventFired").size();
        action.run();
        await(cause + " loads a page", () -> events("Page.loadEventFired").size() > loaded);
    }

    /** Waits until the condition is true on the current page. */
    public void await(String condition) throws InterruptedException {
        await(condition, () -> eval(condition).getAsBoolean());
    }

    private static void await(String condition, BooleanSupplier holds) throws InterruptedException {
        for (int i = 0; i < SECONDS * 20; i++) {
            if (holds.getAsBoolean()) {
                return;
            }
            Thread.sleep(50);
        }
        throw new AssertionError("never: " + condition);
    }

    /** Evaluates an expression, awaiting it if it is a promise. */
    public JsonElement eval(String expression) {
        JsonObject params = new JsonObject();
        params.addProperty("expression", expression);
        params.addProperty("awaitPromise", true);
        params.addProperty("returnByValue", true);
        JsonObject result = call("Runtime.evaluate", params.toString());
        if (result.has("exceptionDetails")) {
            throw new AssertionError(result.get("exceptionDetails").toString());
        }
        JsonElement value = result.getAsJsonObject("result").get("value");
        return value == null ? JsonNull.INSTANCE : value;
    }

    /** The text of the first element that a selector finds. */
    public String text(String selector) {
        return eval("document.querySelector(" + quoted(selector) + ").innerText")
                .getAsString();
    }

    private static String quoted(String text) {
        return new JsonPrimitive(text).toString();
    }

    /** Presses a key. */
    public void press(String key) {
        String text = key.length() == 1 ? ", \"text\": " + quoted(key) : "";
        String code = key.equals("Enter") ? ", \"windowsVirtualKeyCode\": 13, \"text\": \"\\r\"" : "";
        String params = "\"key\": " + quoted(key) + code + text;
        call("Input.dispatchKeyEvent", "{\"type\": \"keyDown\", " + params + "}");
        call("Input.dispatchKeyEvent", "{\"type\": \"keyUp\", \"key\": " + quoted(key) + "}");
    }

    /** Types text into the focused element. */
    public void type(String text) {
        call("Input.insertText", "{\"text\": " + quoted(text) + "}");
    }

    public void size(int width, int height) {
        call(
                "Emulation.setDeviceMetricsOverride",
                "{\"width\": " + width + ", \"height\": " + height + ", \"deviceScaleFactor\": 1, \"mobile\": false}");
    }

    public void scheme(String scheme) {
        call(
                "Emulation.setEmulatedMedia",
                "{\"features\": [{\"name\": \"prefers-color-scheme\", \"value\": \"" + scheme + "\"}]}");
    }

    public void scripts(boolean on) {
        call("Emulation.setScriptExecutionDisabled", "{\"value\": " + !on + "}");
    }

    /** The URLs requested, including the page's own. */
    public List<String> requests() {
        return events("Network.requestWillBeSent").stream()
                .map(e -> e.getAsJsonObject("request").get("url").getAsString())
                .toList();
    }

    /** The errors that the page reported. */
    public List<String> errors() {
        List<String> errors = new ArrayList<>();
        events("Runtime.exceptionThrown").forEach(e -> errors.add(e.toString()));
        events("Runtime.consoleAPICalled").forEach(e -> errors.add(e.toString()));
        events("Log.entryAdded").forEach(e -> errors.add(e.toString()));
        return errors;
    }

    private List<JsonObject> events(String method) {
        synchronized (events) {
            return events.stream()
                    .filter(e -> e.get("method").getAsString().equals(method))
                    .map(e -> e.getAsJsonObject("params"))
                    .toList();
        }
    }

    /** A full-page screenshot. */
    public void picture(Path file) throws IOException {
        String data = call("Page.captureScreenshot", "{\"captureBeyondViewport\": true}")
                .get("data")
                .getAsString();
        Files.createDirectories(file.getParent());
        Files.write(file, Base64.getDecoder().decode(data));
    }

    @Override
    public void close() {
        socket.abort();
        process.destroy();
        process.onExit().orTimeout(SECONDS, TimeUnit.SECONDS).join();
    }

    /** Clicks the middle of the first element that a selector finds, with the mouse. */
    public void click(String selector) {
        click(selector, 1);
    }

    public void doubleClick(String selector) {
        click(selector, 2);
    }

    private void click(String selector, int times) {
        JsonObject box =
                eval("(e => { e.scrollIntoView({block: 'center', inline: 'center'}); return e.getBoundingClientRect().toJSON(); })"
                                + "(document.querySelector(" + quoted(selector) + "))")
                        .getAsJsonObject();
        JsonObject event = new JsonObject();
        event.addProperty("x", box.get("x").getAsDouble() + box.get("width").getAsDouble() / 2);
        event.addProperty("y", box.get("y").getAsDouble() + box.get("height").getAsDouble() / 2);
        event.addProperty("button", "left");
        for (int count = 1; count <= times; count++) {
            event.addProperty("clickCount", count);
            for (String type : List.of("mousePressed", "mouseReleased")) {
                event.addProperty("type", type);
                call("Input.dispatchMouseEvent", event.toString());
            }
        }
    }

    /** All accessibility violations that axe reports, including best practices. */
    public List<String> accessibilityViolations() {
        eval(Resource.text(Browser.class, "/axe.min.js") + "; 0");
        return eval(
                        "axe.run({rules: {'label-content-name-mismatch': {enabled: true}}}).then(r => r.violations.map(v => v.id + ': ' + v.nodes.map(n => n.html)))")
                .getAsJsonArray()
                .asList()
                .stream()
                .map(JsonElement::getAsString)
                .toList();
    }

    /** Saves downloads in this directory, without asking. */
    public void downloadTo(Path directory) {
        call(
                "",
                "Browser.setDownloadBehavior",
                "{\"behavior\": \"allow\", \"downloadPath\": " + quoted(directory.toString()) + "}");
    }
}
