package dev.pagetwin.checker.common.report;

import static dev.pagetwin.checker.common.report.Json.object;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.Monitors;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Writes failures as SARIF 2.1.0. A counterexample's steps become the code flow. */
public final class Sarif {
    /** The rule violated by a counterexample that no longer reproduces. */
    public static final String STALE = "StaleCounterexample";

    private static final String SCHEMA = "https://json.schemastore.org/sarif-2.1.0.json";

    private Sarif() {}

    /** Renders the report. Code hosts replace an earlier report of the same {@code command}. */
    public static JsonObject of(String command, List<TestResult> tests) {
        List<TestResult> findings = tests.stream()
                .filter(test -> test.isNewFailure() || test.location() != null && !test.known())
                .toList();
        Map<String, String> rules = rules();
        findings.forEach(finding -> rules.putIfAbsent(ruleId(finding), ruleId(finding)));
        List<String> ids = List.copyOf(rules.keySet());
        JsonArray described = Json.array(ids, id -> rule(id, rules.getOrDefault(id, "")));
        JsonObject run = new JsonObject();
        run.add("tool", object("driver", object("name", "pagetwin", "rules", described)));
        run.add("automationDetails", object("id", command.replace(' ', '/') + "/"));
        run.addProperty("columnKind", "unicodeCodePoints");
        run.add("results", Json.array(findings, finding -> result(finding, ids.indexOf(ruleId(finding)))));
        return object("$schema", SCHEMA, "version", "2.1.0", "runs", List.of(run));
    }

    private static Map<String, String> rules() {
        Map<String, String> rules = new LinkedHashMap<>();
        rules.put("Divergence", "The implementation does what the specification does.");
        rules.put("Representation", "The implementation's own representation is consistent.");
        rules.put("Crash", "The implementation throws nothing.");
        rules.put("Invariant", "Every property holds.");
        rules.put(STALE, "A committed counterexample reproduces as recorded.");
        Invariants.ALL.forEach(invariant -> rules.put(invariant.name(), invariant.sentence()));
        Monitors.ALL.forEach(monitor -> rules.put(monitor.name(), monitor.sentence()));
        return rules;
    }

    private static JsonObject rule(String id, String sentence) {
        JsonObject level = object("level", "error");
        return object("id", id, "name", id, "shortDescription", text(sentence), "defaultConfiguration", level);
    }

    private static JsonObject text(String text) {
        return object("text", text);
    }

    private static JsonObject result(TestResult finding, int rule) {
        JsonObject json = new JsonObject();
        json.addProperty("ruleId", ruleId(finding));
        json.addProperty("ruleIndex", rule);
        json.addProperty("level", "error");
        json.add("message", text(finding.message()));
        TestResult.Location where = finding.location();
        JsonArray locations = new JsonArray();
        json.add("locations", locations);
        json.add("partialFingerprints", fingerprint(finding.signature()));
        if (where != null) {
            locations.add(location(where.file(), where.line(), ""));
            if (!where.trace().isEmpty()) {
                json.add("codeFlows", flow(where));
            }
        }
        return json;
    }

    private static String ruleId(TestResult finding) {
        TestResult.Location where = finding.location();
        return where == null ? "Divergence" : where.rule();
    }

    private static JsonObject location(String file, int line, String message) {
        JsonObject physical = object("artifactLocation", object("uri", uri(file)), "region", object("startLine", line));
        JsonObject json = object("physicalLocation", physical);
        if (!message.isEmpty()) {
            json.add("message", text(message));
        }
        return json;
    }

    /** A path as a URI; a relative path stays relative. */
    private static String uri(String file) {
        try {
            if (Path.of(file).isAbsolute()) {
                return Path.of(file).toUri().toString();
            }
        } catch (InvalidPathException e) {
            // A name from another machine: it is a reference all the same.
        }
        StringBuilder uri = new StringBuilder();
        for (byte b : file.replace('\\', '/').getBytes(StandardCharsets.UTF_8)) {
            char c = (char) (b & 0xff);
            boolean plain = c < 128 && (Character.isLetterOrDigit(c) || "/-._~".indexOf(c) >= 0);
            uri.append(plain ? String.valueOf(c) : String.format("%%%02X", b & 0xff));
        }
        return uri.toString();
    }

    /** A hash of the failure's signature. */
    private static JsonObject fingerprint(String what) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(what.getBytes(StandardCharsets.UTF_8));
            return object("signature/v1", HexFormat.of().formatHex(digest));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private static JsonArray flow(TestResult.Location where) {
        JsonArray steps =
                Json.array(where.trace(), step -> object("location", location(where.file(), step.line(), step.text())));
        JsonArray flows = new JsonArray();
        flows.add(object("threadFlows", List.of(object("locations", steps))));
        return flows;
    }
}
