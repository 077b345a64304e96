public class Words {
    public static int countVowels(String text) {
        // Count the vowels.
        return -1;
    }

    public static void main(String[] args) {
        System.out.println(countVowels("banana"));
    }
}
