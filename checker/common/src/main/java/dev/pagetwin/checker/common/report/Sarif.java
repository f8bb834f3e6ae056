package dev.pagetwin.checker.common.report;

import com.google.gson.annotations.SerializedName;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.refinement.DesignPromise;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Writes failures as SARIF 2.1.0, the format that sites such as GitHub read to annotate source lines. Each new failure
 * becomes a SARIF "result", each checked property a "rule", and the steps of a counterexample a "code flow".
 *
 * <p>The private records mirror the objects of the SARIF schema, and their components are its JSON keys.
 */
public final class Sarif {
    /** The rule violated by a counterexample that no longer reproduces. */
    public static final String STALE = "StaleCounterexample";

    /** The rule that the implementation and the specification agree. */
    private static final String DIVERGENCE = "Divergence";

    private static final String SCHEMA = "https://json.schemastore.org/sarif-2.1.0.json";

    private record Log(@SerializedName("$schema") String schema, String version, List<Run> runs) {}

    private record Run(Tool tool, AutomationDetails automationDetails, String columnKind, List<Result> results) {}

    private record Tool(Driver driver) {}

    private record Driver(String name, List<Rule> rules) {}

    private record AutomationDetails(String id) {}

    private record Rule(String id, String name, Message shortDescription, Configuration defaultConfiguration) {}

    private record Configuration(String level) {}

    private record Message(String text) {}

    private record Result(
            String ruleId,
            int ruleIndex,
            String level,
            Message message,
            List<Location> locations,
            Fingerprints partialFingerprints,
            @Json.OmitNull @Nullable List<CodeFlow> codeFlows) {}

    private record Fingerprints(
            @SerializedName("signature/v1") String signature) {}

    private record Location(
            PhysicalLocation physicalLocation,
            @Json.OmitNull @Nullable Message message) {}

    private record PhysicalLocation(ArtifactLocation artifactLocation, Region region) {}

    private record ArtifactLocation(String uri) {}

    private record Region(int startLine) {}

    private record CodeFlow(List<ThreadFlow> threadFlows) {}

    private record ThreadFlow(List<ThreadFlowLocation> locations) {}

    private record ThreadFlowLocation(Location location) {}

    private Sarif() {}

    /**
     * Returns the SARIF log, ready to be written as JSON. The {@code command} becomes the id of the log, so that an
     * upload replaces the earlier log of the same command.
     */
    public static Record of(String command, List<TestResult> tests) {
        List<TestResult> findings = tests.stream().filter(Sarif::isFinding).toList();
        Map<String, String> descriptionById = standardRules();
        // Add any other rule that a finding violates. Such a rule has no description, so its id serves as one.
        findings.forEach(finding -> descriptionById.putIfAbsent(ruleId(finding), ruleId(finding)));
        List<String> ids = List.copyOf(descriptionById.keySet());
        List<Rule> rules = new ArrayList<>();
        descriptionById.forEach((id, description) -> rules.add(rule(id, description)));
        List<Result> results = findings.stream()
                .map(finding -> result(finding, ids.indexOf(ruleId(finding))))
                .toList();
        Run run = new Run(
                new Tool(new Driver("pagetwin", rules)),
                new AutomationDetails(command.replace(' ', '/') + "/"),
                "unicodeCodePoints",
                results);
        return new Log(SCHEMA, "2.1.0", List.of(run));
    }

    /**
     * Whether a test appears in the log. Every new (unexpected) failure appears, and a known (expected) failure never
     * does. A test that has not failed appears only if it points to a line of a file.
     */
    private static boolean isFinding(TestResult test) {
        return test.isNewFailure() || (test.location() != null && !test.isKnownFailure());
    }

    /** The description of each standard rule, by its id. */
    private static Map<String, String> standardRules() {
        Map<String, String> rules = new LinkedHashMap<>();
        rules.put(DIVERGENCE, "The implementation does what the specification does.");
        rules.put("Representation", "The implementation's own representation is consistent.");
        rules.put("Crash", "The implementation throws nothing.");
        rules.put("Invariant", "Every property holds.");
        rules.put(STALE, "A committed counterexample reproduces as recorded.");
        // Add the specification's properties. A monitor is a rule about the order of hardware events within a step. A
        // design promise is a rule for a user's own class under test.
        Invariants.ALL.forEach(invariant -> rules.put(invariant.name(), invariant.sentence()));
        Monitors.ALL.forEach(monitor -> rules.put(monitor.name(), monitor.sentence()));
        Stream.of(Liveness.values()).forEach(liveness -> rules.put(liveness.property(), liveness.sentence()));
        Stream.of(DesignPromise.values()).forEach(promise -> rules.put(promise.property(), promise.sentence()));
        return rules;
    }

    private static Rule rule(String id, String sentence) {
        return new Rule(id, id, new Message(sentence), new Configuration("error"));
    }

    private static Result result(TestResult finding, int ruleIndex) {
        TestResult.Location where = finding.location();
        return new Result(
                ruleId(finding),
                ruleIndex,
                "error",
                new Message(finding.message()),
                where == null ? List.of() : List.of(location(where.file(), where.line(), /* message= */ "")),
                fingerprint(finding.signature()),
                where == null || where.trace().isEmpty() ? null : List.of(flow(where)));
    }

    /** The id of the violated rule. The location names the rule, so a finding without a location gets a default. */
    private static String ruleId(TestResult finding) {
        TestResult.Location where = finding.location();
        return where == null ? DIVERGENCE : where.rule();
    }

    private static Location location(String file, int line, String message) {
        return new Location(
                new PhysicalLocation(new ArtifactLocation(uri(file)), new Region(line)),
                message.isEmpty() ? null : new Message(message));
    }

    /** A path as a URI; a relative path stays relative. */
    private static String uri(String file) {
        try {
            if (Path.of(file).isAbsolute()) {
                return Path.of(file).toUri().toString();
            }
        } catch (InvalidPathException _) {
            // The name is not a valid path on this machine, but can still be percent-encoded below.
        }
        StringBuilder uri = new StringBuilder();
        for (byte b : file.replace('\\', '/').getBytes(StandardCharsets.UTF_8)) {
            char c = (char) (b & 0xff);
            boolean isUnreserved = c < 128 && (Character.isLetterOrDigit(c) || "/-._~".indexOf(c) >= 0);
            uri.append(isUnreserved ? String.valueOf(c) : String.format("%%%02X", b & 0xff));
        }
        return uri.toString();
    }

    /** A hash of the failure's signature, which is the text that identifies the failure across runs. */
    private static Fingerprints fingerprint(String signature) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(signature.getBytes(StandardCharsets.UTF_8));
            return new Fingerprints(HexFormat.of().formatHex(digest));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private static CodeFlow flow(TestResult.Location where) {
        List<ThreadFlowLocation> steps = where.trace().stream()
                .map(step -> new ThreadFlowLocation(location(where.file(), step.line(), step.text())))
                .toList();
        return new CodeFlow(List.of(new ThreadFlow(steps)));
    }
}
