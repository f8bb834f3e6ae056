package dev.pagetwin.checker.cli.fuzz;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.jsoup.nodes.Attribute;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.jsoup.parser.Parser;

/** Checks our output with third-party parsers. */
public final class WellFormed {
    private static final XMLInputFactory XML = xmlFactory();

    /** The HTML elements of our templates. Any other element was injected. */
    private static final Set<String> ELEMENTS = Set.of(
            "html",
            "head",
            "meta",
            "title",
            "style",
            "body",
            "header",
            "p",
            "code",
            "h1",
            "h2",
            "h3",
            "span",
            "b",
            "strong",
            "nav",
            "button",
            "output",
            "a",
            "label",
            "input",
            "kbd",
            "main",
            "section",
            "div",
            "ol",
            "li",
            "table",
            "thead",
            "tbody",
            "tr",
            "th",
            "td",
            "caption",
            "details",
            "summary",
            "svg",
            "path",
            "rect",
            "text",
            "polyline",
            "script",
            "footer",
            "ul",
            "dl",
            "dt",
            "dd",
            "noscript",
            "em",
            "abbr",
            "i",
            "g",
            "pre");

    private WellFormed() {}

    private static XMLInputFactory xmlFactory() {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
        return factory;
    }

    /** XML; answers all that is text in it. */
    public static String xml(String text) {
        StringBuilder content = new StringBuilder();
        try {
            XMLStreamReader reader = XML.createXMLStreamReader(new StringReader(text));
            while (reader.hasNext()) {
                int event = reader.next();
                if (event == XMLStreamReader.CHARACTERS || event == XMLStreamReader.CDATA) {
                    content.append(reader.getText());
                } else if (event == XMLStreamReader.DTD || event == XMLStreamReader.PROCESSING_INSTRUCTION) {
                    throw new AssertionError("nobody wrote that:\n" + text);
                }
            }
            return content.toString();
        } catch (XMLStreamException e) {
            throw new AssertionError(text, e);
        }
    }

    /** JSON by the letter of its standard, as it stands in a file. */
    public static JsonElement json(String text) {
        String written = new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
        try {
            JsonReader reader = new JsonReader(new StringReader(written));
            reader.setStrictness(Strictness.STRICT);
            JsonElement json = JsonParser.parseReader(reader);
            reader.setStrictness(Strictness.STRICT);
            if (reader.peek() != JsonToken.END_DOCUMENT) {
                throw new AssertionError("more than one document:\n" + text);
            }
            return json;
        } catch (RuntimeException | IOException e) {
            throw new AssertionError(text, e);
        }
    }

    /**
     * Parses an HTML report. It must have no errors, load nothing, and have only the templates' elements and scripts.
     */
    public static Document page(String html, String title) {
        Parser parser = Parser.htmlParser().setTrackErrors(10);
        Document page = parser.parseInput(html, "");
        if (!parser.getErrors().isEmpty()) {
            throw new AssertionError(parser.getErrors() + "\n" + html);
        }
        int scripts = 0;
        for (Element element : page.getAllElements()) {
            String name = element.normalName();
            if (!ELEMENTS.contains(name) && !name.equals("#root")) {
                throw new AssertionError("an element " + name + " in:\n" + html);
            }
            scripts += name.equals("script") ? 1 : 0;
            for (Attribute attribute : element.attributes()) {
                attribute(attribute, html);
            }
        }
        if (scripts > 2) {
            throw new AssertionError(scripts + " scripts in:\n" + html);
        }
        Element data = page.getElementById("data");
        if (data != null) {
            json(data.data());
        }
        if (title != null
                && page.select("h1").stream().noneMatch(h -> h.wholeText().equals(title))) {
            throw new AssertionError("the heading is not " + title + " in:\n" + html);
        }
        return page;
    }

    private static void attribute(Attribute attribute, String html) {
        String name = attribute.getKey();
        String value = attribute.getValue();
        boolean runs = name.startsWith("on") || name.equals("src") || name.equals("srcdoc") || name.equals("style");
        boolean leads = name.contains("href") && value.matches("(?i)\\s*(javascript|data|vbscript|https?|//).*");
        if (runs || leads) {
            throw new AssertionError("an attribute " + name + "='" + value + "' in:\n" + html);
        }
    }
}
