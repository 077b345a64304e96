package javacluster.internal;

import java.util.List;
import java.util.Map;

/** Encodes maps, lists, strings, numbers and booleans as JSON; the JDK has no encoder. */
final class Json {
    private Json() {}

    static String encode(Object value) {
        StringBuilder out = new StringBuilder();
        append(out, value);
        return out.toString();
    }

    private static void append(StringBuilder out, Object value) {
        String separator = "";
        if (value instanceof Map<?, ?> map) {
            out.append('{');
            for (Map.Entry<?, ?> member : map.entrySet()) {
                append(out.append(separator), member.getKey());
                append(out.append(':'), member.getValue());
                separator = ",";
            }
            out.append('}');
        } else if (value instanceof List<?> list) {
            out.append('[');
            for (Object element : list) {
                append(out.append(separator), element);
                separator = ",";
            }
            out.append(']');
        } else if (value instanceof String text) {
            out.append('"');
            for (char each : text.toCharArray()) {
                if (each < ' ' || each == '"' || each == '\\') {
                    out.append("\\u").append(Integer.toHexString(0x10000 | each), 1, 5);
                } else {
                    out.append(each);
                }
            }
            out.append('"');
        } else {
            out.append(value);
        }
    }
}
