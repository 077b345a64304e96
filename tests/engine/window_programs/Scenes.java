import java.awt.*;
import java.awt.event.*;
import java.awt.image.*;
import java.io.*;
import java.util.concurrent.*;
import javax.imageio.ImageIO;
import javax.swing.*;

/** Calls the method that each line of input names. A scene fills a frame of 200 by 200 pixels with rows of equal height. */
public class Scenes {
    static JFrame frame;
    static Graphics retained;
    static Canvas canvas;

    public static void main(String[] args) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null;) {
            var method = Scenes.class.getDeclaredMethod(line);
            var task = new FutureTask<>(() -> method.invoke(null));
            if (line.endsWith("InMain")) {
                task.run();
            } else {
                EventQueue.invokeLater(task);
            }
            task.get();
            say("done " + line);
        }
    }

    static void say(Object line) {
        System.out.println(line);
    }

    static void reset() throws Exception {
        for (Window window : Window.getWindows()) {
            window.dispose();
        }
        UIManager.setLookAndFeel(UIManager.getSystemLookAndFeelClassName());
    }

    static void show(Component... rows) {
        frame = new JFrame("scene");
        frame.setDefaultCloseOperation(JFrame.DISPOSE_ON_CLOSE);
        frame.setLayout(new GridLayout(0, 1));
        for (Component row : rows) {
            frame.add(row);
        }
        frame.setBounds(30, 40, 200, 200);
        frame.setVisible(true);
    }

    static JButton createButton(Runnable action) {
        var button = new JButton("button");
        button.addActionListener(event -> action.run());
        return button;
    }

    static JTextField createField(String name) {
        var field = new JTextField();
        field.addActionListener(event -> say(name + " " + field.getText()));
        return field;
    }

    static void fill(Graphics graphics, Color color) {
        graphics.setColor(color);
        graphics.fillRect(0, 0, 2000, 2000);
    }

    static void mouse() {
        show(new JLabel(), new JPanel() {
            {
                enableEvents(AWTEvent.MOUSE_EVENT_MASK | AWTEvent.MOUSE_MOTION_EVENT_MASK);
                addMouseWheelListener(event -> say("notches " + event.getWheelRotation()));
            }

            protected void processEvent(AWTEvent event) {
                if (event instanceof MouseEvent mouse) {
                    say(mouse.paramString().split(",")[0] + " " + mouse.getX() + " " + mouse.getY() + " " + mouse.getClickCount());
                }
                super.processEvent(event);
            }
        });
    }

    static void keys() {
        show();
        frame.addKeyListener(new KeyAdapter() {
            public void keyReleased(KeyEvent event) {
                say(KeyStroke.getKeyStrokeForEvent(event));
                say("location " + event.getKeyLocation());
            }
        });
    }

    static void fields() {
        show(createField("first"), createField("second"));
    }

    static void area() {
        var area = new JTextArea();
        show(area, createButton(() -> say(area.getText().lines().toList() + " blinks " + area.getCaret().getBlinkRate())));
    }

    static void menu() {
        var menu = new JMenu("File");
        menu.setMnemonic('F');
        for (int i = 0; i < 15; i++) {
            menu.add("item " + i).addActionListener(event -> say(event.getActionCommand()));
        }
        show();
        frame.setJMenuBar(new JMenuBar());
        frame.getJMenuBar().add(menu);
        frame.validate();
    }

    static void combo() {
        var combo = new JComboBox<>(new String[] {"one", "two", "three"});
        combo.addActionListener(event -> say(combo.getSelectedItem()));
        combo.setToolTipText("a tip that is much too wide for the window of its component");
        show(combo);
    }

    static void nimbus() throws Exception {
        UIManager.setLookAndFeel("javax.swing.plaf.nimbus.NimbusLookAndFeel");
        combo();
    }

    static void question() {
        show(createButton(() -> say("answer " + JOptionPane.showInputDialog(frame, "Name?"))));
    }

    static void fileChooser() {
        var chooser = new JFileChooser(".");
        show(createButton(() -> say(chooser.showSaveDialog(frame) + " " + chooser.getSelectedFile().getName())));
    }

    static void fileDialog() {
        var dialog = new FileDialog((Frame) null, "Save", FileDialog.SAVE);
        show(createButton(() -> {
            dialog.setDirectory("/usr");
            dialog.setVisible(true);
            say(dialog.getDirectory() + " " + dialog.getFile() + " " + dialog.getFiles().length);
        }));
    }

    static void transparent() {
        frame = new JFrame();
        frame.setUndecorated(true);
        frame.setBackground(new Color(0, 0, 0, 0));
        frame.setShape(new java.awt.geom.Ellipse2D.Float(0, 0, 200, 200));
        frame.setOpacity(0.5f);
        frame.setSize(200, 200);
        frame.setVisible(true);
    }

    static void tint() {
        frame.setBackground(new Color(255, 0, 0, 51));
    }

    static void colorChooser() {
        show(createButton(() -> say(JColorChooser.showDialog(frame, "Colour", Color.RED))));
    }

    static void table() {
        var table = new JTable(2, 2);
        table.setRowHeight(100);
        table.getModel().addTableModelListener(event -> say("cell " + table.getValueAt(1, 1)));
        show(table);
    }

    static void drag() {
        var list = new JList<>(new String[] {"dragged"});
        list.setDragEnabled(true);
        show(list, createField("field"));
    }

    static void twoWindows() {
        show(createField("back"));
        show(createField("front"));
        frame.addComponentListener(new ComponentAdapter() {
            public void componentMoved(ComponentEvent event) {
                say("at " + frame.getX());
            }

            public void componentResized(ComponentEvent event) {
                say("width " + frame.getContentPane().getWidth());
            }
        });
        frame.addWindowStateListener(event -> say("state " + event.getNewState()));
    }

    static void maximize() {
        frame.setExtendedState(Frame.MAXIMIZED_BOTH);
    }

    static void oversize() {
        frame.setTitle("\ud83d\ude00".repeat(300));
        frame.setBounds(100_000, 0, 100_000, 10);
    }

    /** Lets the event thread run between the two steps of `pack`, as it may on a busy host. */
    static void packInMain() throws Exception {
        var sized = new Canvas();
        sized.setSize(120, 80);
        var packed = new JFrame();
        packed.add(sized);
        packed.addNotify();
        EventQueue.invokeAndWait(() -> { });
        packed.pack();
        packed.setVisible(true);
    }

    static void awt() {
        canvas = new Canvas() {
            public void paint(Graphics graphics) {
                setBackground(Color.RED);
            }
        };
        canvas.addKeyListener(new KeyAdapter() {
            public void keyTyped(KeyEvent event) {
                say("typed " + event.getKeyChar());
            }
        });
        var panel = new Panel(new GridLayout(2, 1));
        panel.setBackground(Color.BLUE);
        panel.add(new Panel());
        panel.add(canvas);
        var plain = new Frame();
        plain.add(panel);
        plain.setSize(200, 200);
        plain.setVisible(true);
    }

    static void retain() {
        retained = canvas.getGraphics();
    }

    static void drawInMain() {
        retained.setColor(Color.GREEN);
        retained.fillRect(10, 20, 3, 4);
    }

    static void flipInMain() {
        canvas.createBufferStrategy(2);
        BufferStrategy strategy = canvas.getBufferStrategy();
        for (int i = 0; i <= 3000; i++) {
            fill(strategy.getDrawGraphics(), i == 3000 ? Color.GREEN : new Color(i));
            strategy.show();
        }
    }

    static void images() throws IOException {
        var label = new JLabel();
        show(label);
        VolatileImage first = frame.createVolatileImage(200, 200);
        VolatileImage second = frame.getGraphicsConfiguration().createCompatibleVolatileImage(200, 200);
        fill(first.getGraphics(), Color.GREEN);
        second.getGraphics().drawImage(first, 0, 0, null);
        var png = new ByteArrayOutputStream();
        ImageIO.write(second.getSnapshot(), "png", png);
        var icon = new ImageIcon(png.toByteArray());
        label.setIcon(icon);
        frame.setIconImage(icon.getImage());
        frame.setCursor(frame.getToolkit().createCustomCursor(icon.getImage(), new Point(), "own"));
        frame.getToolkit().beep();
    }

    static void addLateInMain() throws Exception {
        var field = new JTextField();
        field.setBackground(Color.GREEN);
        show();
        EventQueue.invokeAndWait(() -> frame.add(field));
    }

    static void askForTray() {
        say("tray " + SystemTray.isSupported());
    }

    static void widgets() {
        show();
        for (Runnable use : new Runnable[] {
            () -> frame.add(new Button()), () -> frame.add(new Checkbox()), () -> frame.add(new Choice()),
            () -> frame.add(new Label()), () -> frame.add(new List()), () -> frame.add(new ScrollPane()),
            () -> frame.add(new Scrollbar()), () -> frame.add(new TextArea()), () -> frame.add(new TextField()),
            () -> new MenuBar().addNotify(), () -> new PopupMenu().addNotify(),
        }) {
            try {
                use.run();
                throw new AssertionError("no exception");
            } catch (UnsupportedOperationException refusal) {
                say(refusal.getMessage());
                frame.setContentPane(new JPanel());
            }
        }
    }
}
