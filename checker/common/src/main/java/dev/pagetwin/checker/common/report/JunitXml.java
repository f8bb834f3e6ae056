package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.TestResult;
import java.io.StringWriter;
import java.util.List;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/** Writes results as JUnit XML. Known failures are skipped tests; INCONCLUSIVE is an error. */
public final class JunitXml {
    private final XMLStreamWriter out;

    private JunitXml(XMLStreamWriter out) {
        this.out = out;
    }

    /**
     * Renders one test suite.
     *
     * @throws IllegalStateException if the JDK's XML writer rejects the document
     */
    public static String of(String suite, List<TestResult> cases) {
        StringWriter text = new StringWriter();
        try {
            XMLStreamWriter out = XMLOutputFactory.newDefaultFactory().createXMLStreamWriter(text);
            new JunitXml(out).document(suite, cases);
            out.close();
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
        return text + "\n";
    }

    private void document(String suite, List<TestResult> cases) throws XMLStreamException {
        out.writeStartDocument("UTF-8", "1.0");
        out.writeCharacters("\n");
        out.writeStartElement("testsuites");
        out.writeCharacters("\n");
        out.writeStartElement("testsuite");
        attribute("name", suite);
        attribute("tests", String.valueOf(cases.size()));
        attribute("failures", count(cases, "failure"));
        attribute("errors", count(cases, "error"));
        attribute("skipped", count(cases, "skipped"));
        out.writeCharacters("\n");
        for (TestResult test : cases) {
            write(suite.replace(' ', '.'), test);
        }
        out.writeEndElement();
        out.writeCharacters("\n");
        out.writeEndElement();
        out.writeEndDocument();
    }

    private void attribute(String name, String value) throws XMLStreamException {
        out.writeAttribute(name, legal(value));
    }

    /** Replaces characters that XML forbids. */
    static String legal(String text) {
        StringBuilder legal = new StringBuilder();
        text.codePoints().forEach(c -> {
            boolean control = c < ' ' && c != '\n' && c != '\t';
            // XML 1.0 forbids lone surrogates and these two noncharacters.
            boolean illegal = c >= 0xd800 && c <= 0xdfff || c == 0xfffe || c == 0xffff;
            legal.appendCodePoint(control || illegal ? '?' : c);
        });
        return legal.toString();
    }

    private static String count(List<TestResult> cases, String element) {
        return String.valueOf(
                cases.stream().filter(test -> element(test).equals(element)).count());
    }

    /** The child element that marks a test case's result; empty for a pass, which has none. */
    private static String element(TestResult test) {
        return switch (test.verdict()) {
            case PASS, REPRODUCED -> "";
            case FAIL -> test.known() ? "skipped" : "failure";
            case SKIP -> "skipped";
            case INCONCLUSIVE -> "error";
        };
    }

    private void write(String group, TestResult test) throws XMLStreamException {
        out.writeCharacters("  ");
        out.writeStartElement("testcase");
        attribute("classname", group);
        attribute("name", test.name());
        String element = element(test);
        if (!element.isEmpty()) {
            out.writeStartElement(element);
            attribute("message", test.known() ? test.text() : test.message());
            if (!element.equals("skipped")) {
                attribute("type", test.verdict().name());
                out.writeCharacters(legal(test.detail()));
            }
            out.writeEndElement();
        }
        out.writeEndElement();
        out.writeCharacters("\n");
    }
}
