package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.report.Text;
import java.io.StringWriter;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/**
 * Writes an SVG image, one element for each method call. {@link #finish} returns the text. Coordinates are pixels from
 * the top left corner. The {@code style} of an element is its CSS class, from which it gets its colours.
 */
public final class Svg {
    private static final XMLOutputFactory FACTORY = XMLOutputFactory.newDefaultFactory();

    private final StringWriter text = new StringWriter();
    private final XMLStreamWriter out;

    /**
     * Starts an SVG of this size in pixels; the label is for screen readers.
     *
     * @throws IllegalStateException if the JDK's XML writer rejects the element
     */
    public Svg(double width, double height, String label) {
        try {
            out = FACTORY.createXMLStreamWriter(text);
            out.writeStartElement("svg");
            out.writeDefaultNamespace("http://www.w3.org/2000/svg");
            attributes("class", "plot", "role", "img", "aria-label", Text.visible(label));
            attributes("viewBox", "0 0 " + number(width) + " " + number(height));
            attributes("width", number(width), "height", number(height));
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Formats a number with at most two decimals, independent of locale. */
    static String number(double value) {
        String fixed = String.format(Locale.ROOT, "%.2f", value);
        // Remove trailing zeros, and the point if no decimals remain: 2.50 becomes 2.5, and 20.00 becomes 20.
        return fixed.contains(".") ? fixed.replaceFirst("\\.?0+$", "") : fixed;
    }

    /** Writes attributes, given as a name, its value, the next name, and so on. */
    private void attributes(String... pairs) throws XMLStreamException {
        for (int i = 0; i < pairs.length; i += 2) {
            out.writeAttribute(pairs[i], pairs[i + 1]);
        }
    }

    /** A rectangle with a tooltip, unless {@code title} is empty. */
    public Svg rect(String style, double x, double y, double width, double height, String title) {
        return element("rect", style, title, rectangle(x, y, width, height));
    }

    private static String[] rectangle(double x, double y, double width, double height) {
        return new String[] {"x", number(x), "y", number(y), "width", number(width), "height", number(height)};
    }

    /** A straight line between two points. */
    public Svg line(String style, double x1, double y1, double x2, double y2) {
        // In an SVG path, M moves to a point and L draws a line to a point.
        return path(style, "M" + point(x1, y1) + "L" + point(x2, y2));
    }

    /** Straight lines through the points. */
    public Svg polyline(String style, List<Point> points) {
        String coordinates = points.stream()
                .map(point -> number(point.x()) + "," + number(point.y()))
                .collect(Collectors.joining(" "));
        return element("polyline", style, /* title= */ "", "points", coordinates);
    }

    private static String point(double x, double y) {
        return number(x) + " " + number(y);
    }

    private Svg path(String style, String commands) {
        return element("path", style, /* title= */ "", "d", commands);
    }

    /**
     * Writes text. {@code anchor} says which part of the text lies at x: {@code start}, {@code middle} or {@code end}.
     *
     * @throws IllegalStateException if the JDK's XML writer rejects the element
     */
    public Svg text(String style, double x, double y, String anchor, String words) {
        try {
            out.writeStartElement("text");
            attributes("class", style, "x", number(x), "y", number(y), "text-anchor", anchor);
            out.writeCharacters(Text.visible(words));
            out.writeEndElement();
            return this;
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Writes an element with these attributes, and with a tooltip unless {@code title} is empty. */
    private Svg element(String name, String style, String title, String... namesAndValues) {
        try {
            out.writeStartElement(name);
            attributes("class", style);
            attributes(namesAndValues);
            if (!title.isEmpty()) {
                out.writeStartElement("title");
                out.writeCharacters(Text.visible(title));
                out.writeEndElement();
            }
            out.writeEndElement();
            return this;
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Closes the SVG and returns its text.
     *
     * @throws IllegalStateException if the JDK's XML writer rejects the element
     */
    public String finish() {
        try {
            out.writeEndElement();
            out.flush();
            return text.toString();
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
    }
}
