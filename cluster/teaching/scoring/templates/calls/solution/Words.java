public class Words {
    public static int countVowels(String text) {
        int count = 0;
        for (char letter : text.toCharArray()) {
            if ("aeiouAEIOU".indexOf(letter) >= 0) {
                count++;
            }
        }
        return count;
    }
}
