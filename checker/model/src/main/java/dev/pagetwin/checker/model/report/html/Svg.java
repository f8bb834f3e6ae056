package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.text.Text;
import java.io.StringWriter;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/** Writes an SVG image. Coordinates are pixels from the top left corner, and colours come from CSS classes. */
public final class Svg {
    static final String STARTS_AT_X = "start";
    static final String CENTRED_AT_X = "middle";
    static final String ENDS_AT_X = "end";

    private static final XMLOutputFactory FACTORY = XMLOutputFactory.newDefaultFactory();

    private final StringWriter xml = new StringWriter();
    private final XMLStreamWriter out;

    /** @throws IllegalStateException if the JDK's XML writer rejects the element */
    public Svg(double width, double height, String label) {
        try {
            out = FACTORY.createXMLStreamWriter(xml);
            out.writeStartElement("svg");
            out.writeDefaultNamespace("http://www.w3.org/2000/svg");
            attributes("class", "plot", "role", "img", "aria-label", Text.escapeInvisible(label));
            attributes("viewBox", "0 0 " + number(width) + " " + number(height));
            attributes("width", number(width), "height", number(height));
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Formats a number with at most two decimals, independent of locale. */
    static String number(double value) {
        String fixed = String.format(Locale.ROOT, "%.2f", value);
        return fixed.replaceFirst("\\.?0+$", "");
    }

    private void attributes(String... pairs) throws XMLStreamException {
        for (int i = 0; i < pairs.length; i += 2) {
            out.writeAttribute(pairs[i], pairs[i + 1]);
        }
    }

    public Svg rect(String cssClass, double x, double y, double width, double height, String tooltip) {
        String[] position = {"x", number(x), "y", number(y), "width", number(width), "height", number(height)};
        return element("rect", cssClass, tooltip, position);
    }

    public Svg line(String cssClass, double x1, double y1, double x2, double y2) {
        // In an SVG path, M moves to a point and L draws a line to a point.
        return path(cssClass, "M" + point(x1, y1) + "L" + point(x2, y2));
    }

    public Svg polyline(String cssClass, List<Point> points) {
        String coordinates = points.stream()
                .map(point -> number(point.x()) + "," + number(point.y()))
                .collect(Collectors.joining(" "));
        return element("polyline", cssClass, /* tooltip= */ "", "points", coordinates);
    }

    private static String point(double x, double y) {
        return number(x) + " " + number(y);
    }

    private Svg path(String cssClass, String commands) {
        return element("path", cssClass, /* tooltip= */ "", "d", commands);
    }

    /** @throws IllegalStateException if the JDK's XML writer rejects the element */
    public Svg text(String cssClass, double x, double y, String anchor, String content) {
        try {
            out.writeStartElement("text");
            attributes("class", cssClass, "x", number(x), "y", number(y), "text-anchor", anchor);
            out.writeCharacters(Text.escapeInvisible(content));
            out.writeEndElement();
            return this;
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
    }

    private Svg element(String name, String cssClass, String tooltip, String... namesAndValues) {
        try {
            out.writeStartElement(name);
            attributes("class", cssClass);
            attributes(namesAndValues);
            if (!tooltip.isEmpty()) {
                out.writeStartElement("title");
                out.writeCharacters(Text.escapeInvisible(tooltip));
                out.writeEndElement();
            }
            out.writeEndElement();
            return this;
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
    }

    /** @throws IllegalStateException if the JDK's XML writer rejects the element */
    public String finish() {
        try {
            out.writeEndElement();
            out.flush();
            return xml.toString();
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
    }
}
