package javacluster.internal;

import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/** Encodes maps, lists, strings, numbers and booleans as JSON; the JDK has no encoder. */
final class Json {
    private Json() {}

    static String encode(Object value) {
        if (value instanceof Map<?, ?> map) {
            StringJoiner members = new StringJoiner(",", "{", "}");
            map.forEach((key, member) -> members.add(encode(key) + ":" + encode(member)));
            return members.toString();
        }
        if (value instanceof List<?> list) {
            return list.stream().map(Json::encode).collect(Collectors.joining(",", "[", "]"));
        }
        return value instanceof String text ? quote(text) : String.valueOf(value);
    }

    private static String quote(String text) {
        StringBuilder out = new StringBuilder("\"");
        for (char each : text.toCharArray()) {
            if (each < ' ' || each == '"' || each == '\\') {
                out.append("\\u").append(Integer.toHexString(0x10000 | each), 1, 5);
            } else {
                out.append(each);
            }
        }
        return out.append('"').toString();
    }
}
