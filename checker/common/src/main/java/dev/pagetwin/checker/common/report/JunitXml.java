package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Text;
import java.io.StringWriter;
import java.util.List;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/** Writes JUnit XML. A known failure is a skipped test, and INCONCLUSIVE is an error. */
public final class JunitXml {
    private final XMLStreamWriter out;

    private JunitXml(XMLStreamWriter out) {
        this.out = out;
    }

    /** @throws IllegalStateException if the JDK's XML writer rejects the document */
    public static String render(String suite, List<TestResult> cases) {
        StringWriter text = new StringWriter();
        try {
            XMLStreamWriter out = XMLOutputFactory.newDefaultFactory().createXMLStreamWriter(text);
            new JunitXml(out).writeDocument(suite, cases);
            out.close();
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
        return text + "\n";
    }

    private void writeDocument(String suite, List<TestResult> cases) throws XMLStreamException {
        out.writeStartDocument("UTF-8", "1.0");
        out.writeCharacters("\n");
        out.writeStartElement("testsuites");
        out.writeCharacters("\n");
        out.writeStartElement("testsuite");
        writeAttribute("name", suite);
        writeAttribute("tests", String.valueOf(cases.size()));
        writeAttribute("failures", count(cases, "failure"));
        writeAttribute("errors", count(cases, "error"));
        writeAttribute("skipped", count(cases, "skipped"));
        out.writeCharacters("\n");
        for (TestResult test : cases) {
            writeTestCase(suite.replace(' ', '.'), test);
        }
        out.writeEndElement();
        out.writeCharacters("\n");
        out.writeEndElement();
        out.writeEndDocument();
    }

    private void writeAttribute(String name, String value) throws XMLStreamException {
        out.writeAttribute(name, Text.escapeWithinLines(value));
    }

    private static String count(List<TestResult> cases, String element) {
        return String.valueOf(cases.stream()
                .filter(test -> resultElement(test).equals(element))
                .count());
    }

    /** The child element that marks a test case's result; empty for a pass, which has none. */
    private static String resultElement(TestResult test) {
        return switch (test.verdict()) {
            case PASS, REPRODUCED -> "";
            case FAIL -> test.isKnownFailure() ? "skipped" : "failure";
            case SKIP -> "skipped";
            case INCONCLUSIVE -> "error";
        };
    }

    private void writeTestCase(String group, TestResult test) throws XMLStreamException {
        out.writeCharacters("  ");
        out.writeStartElement("testcase");
        writeAttribute("classname", group);
        writeAttribute("name", test.name());
        String element = resultElement(test);
        if (!element.isEmpty()) {
            out.writeStartElement(element);
            // text() puts "FAIL (known)" before the message, which explains why the test counts as skipped.
            writeAttribute("message", test.isKnownFailure() ? test.text() : test.message());
            if (!element.equals("skipped")) {
                writeAttribute("type", test.verdict().name());
                out.writeCharacters(test.detail());
            }
            out.writeEndElement();
        }
        out.writeEndElement();
        out.writeCharacters("\n");
    }
}
