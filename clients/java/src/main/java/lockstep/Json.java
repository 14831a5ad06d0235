package lockstep;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/**
 * The JSON that this client needs: objects of strings, whole numbers, booleans and objects. A
 * library would add a version conflict to its users' test class path.
 */
final class Json {
    private final String text;
    private int at;

    private Json(String text) {
        this.text = text;
    }

    /** Writes an object from alternating names and values. It omits null values. */
    static String object(Object... fields) {
        var object = new StringJoiner(",", "{", "}");
        for (int i = 0; i < fields.length; i += 2) {
            Object value = fields[i + 1];
            if (value != null) {
                String written = value instanceof String s ? quote(s) : value.toString();
                object.add(quote((String) fields[i]) + ":" + written);
            }
        }
        return object.toString();
    }

    private static String quote(String s) {
        var quoted = new StringBuilder("\"");
        for (char c : s.toCharArray()) {
            if (c < ' ' || c == '"' || c == '\\') {
                quoted.append("\\u%04x".formatted((int) c));
            } else {
                quoted.append(c);
            }
        }
        return quoted.append('"').toString();
    }

    /**
     * Reads an object as lockstep writes it: without spaces and without arrays. Values are returned
     * as text, and those of an inner object under "outer.inner".
     */
    static Map<String, String> read(String text) {
        var fields = new LinkedHashMap<String, String>();
        new Json(text).readObject("", fields);
        return fields;
    }

    private void readObject(String prefix, Map<String, String> fields) {
        while (text.charAt(at++) != '}' && text.charAt(at) != '}') { // after '{' or ','
            String name = prefix + readString();
            at++; // ':'
            switch (text.charAt(at)) {
                case '{' -> readObject(name + ".", fields);
                case '"' -> fields.put(name, readString());
                default -> fields.put(name, readLiteral());
            }
        }
        if (text.charAt(at - 1) == '{') {
            at++; // the end of an empty object
        }
    }

    private String readLiteral() {
        int from = at;
        while (text.charAt(at) != ',' && text.charAt(at) != '}') {
            at++;
        }
        return text.substring(from, at);
    }

    private String readString() {
        var s = new StringBuilder();
        for (at++; text.charAt(at) != '"'; at++) {
            char c = text.charAt(at);
            if (c != '\\') {
                s.append(c);
            } else if (text.charAt(++at) == 'u') {
                s.append((char) Integer.parseInt(text, at + 1, at + 5, 16));
                at += 4;
            } else {
                s.append("\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(text.charAt(at))));
            }
        }
        at++;
        return s.toString();
    }
}
