package dev.pagetwin.checker.cli.fuzz;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.JunitXml;
import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.Sarif;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.result.RunHtml;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.report.html.Svg;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Fuzzes every output format with arbitrary text, including invalid Unicode. */
public final class WritersTarget implements FuzzTarget {
    @Override
    public String name() {
        return "writers";
    }

    @Override
    public int longest() {
        return 512;
    }

    @Override
    public List<byte[]> seeds() {
        return Stream.of(
                        "</script><!--<script>",
                        "\"'&lt;]]>\\\n\u0000\uffff",
                        "../../x y%2f",
                        "{{title}}{{{title}}}{{>part}}")
                .map(text -> text.getBytes(StandardCharsets.UTF_8))
                .toList();
    }

    @Override
    public boolean take(byte[] input) {
        String text = text(input);
        int half = text.length() / 2;
        String firstHalf = text.substring(0, half);
        String other = text.substring(half);
        String file = firstHalf.replace('\0', '0');
        List<TestResult> tests = new ArrayList<>();
        for (Verdict verdict : Verdict.values()) {
            tests.add(TestResult.of(other, verdict, text).withDetail(text));
        }
        tests.add(TestResult.of(firstHalf, Verdict.FAIL, other)
                .withLocation(new TestResult.Location(file, 1, firstHalf, List.of())));
        WellFormed.xml(JunitXml.render(firstHalf, tests));
        WellFormed.json(Json.text(Sarif.of("pagetwin replay", tests)));
        WellFormed.json(Templates.jsonForScript(List.of(firstHalf, other)));
        WellFormed.xml(new Svg(10, 10, firstHalf)
                .rect("node", 1, 1, 2, 2, text)
                .text("", 1, 1, "start", other)
                .finish());
        record Document(Map<String, String> members) {}
        Document document = new Document(Map.of(firstHalf, other));
        RunHtml.Section section = new RunHtml.Section(
                firstHalf,
                other,
                new Svg(9, 9, text).finish(),
                List.of(text, ">" + firstHalf),
                List.of(List.of(other, text)));
        RunHtml statistics = new RunHtml.Statistics(List.of(other), () -> List.of(section));
        RunResult result = new RunResult(tests, List.of(), text, /* json= */ null, statistics);
        List<RunPage.Row> rows = tests.stream()
                .map(shown -> new RunPage.Row(shown, firstHalf, other))
                .toList();
        WellFormed.page(new RunPage(firstHalf, result, rows, document).html(), null);
        Wrap.words(firstHalf.length() < 20 ? firstHalf : "", text);
        return true;
    }

    /** Decodes bytes, mapping invalid ones to unpaired surrogates. */
    private static String text(byte[] input) {
        StringBuilder text = new StringBuilder(new String(input, StandardCharsets.UTF_8));
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) == '\ufffd') {
                text.setCharAt(i, (char) (0xd800 + (i * 37 & 0x7ff)));
            }
        }
        return text.toString();
    }
}
