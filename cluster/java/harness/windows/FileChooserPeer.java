package javacluster.windows;

import java.awt.BorderLayout;
import java.awt.EventQueue;
import java.awt.FileDialog;
import java.awt.event.WindowAdapter;
import java.awt.event.WindowEvent;
import java.awt.peer.FileDialogPeer;
import java.io.File;
import java.io.FilenameFilter;
import java.util.Objects;
import javax.swing.JFileChooser;
import javax.swing.JRootPane;
import javax.swing.filechooser.FileFilter;
import sun.awt.AWTAccessor;

/** Shows a {@code JFileChooser} inside a {@code FileDialog}, which keeps its own title, owner and modality. */
final class FileChooserPeer extends ScreenWindowPeer implements FileDialogPeer {
    private static final AWTAccessor.FileDialogAccessor RESULTS = AWTAccessor.getFileDialogAccessor();

    private final FileDialog dialog;
    private final WindowAdapter closeListener = new WindowAdapter() {
        @Override
        public void windowClosing(WindowEvent event) {
            finish();
        }
    };

    FileChooserPeer(FileDialog dialog, WindowManager manager) {
        super(dialog, manager);
        this.dialog = dialog;
    }

    @Override
    public void setVisible(boolean shown) {
        if (shown) {
            // Any thread may show a FileDialog, but only the event thread may build a chooser.
            EventQueue.invokeLater(this::showChooser);
        } else {
            dialog.removeWindowListener(closeListener);
            super.setVisible(false);
        }
    }

    private void showChooser() {
        JRootPane root = new JRootPane();
        root.getContentPane().add(createChooser());
        synchronized (dialog.getTreeLock()) {
            if (!dialog.isVisible() || findPeer(dialog) != this || isVisible()) {
                return;
            }
            dialog.removeAll();
            dialog.setLayout(new BorderLayout());
            dialog.add(root);
            dialog.pack();
            dialog.setLocationRelativeTo(dialog.getOwner());
            dialog.addWindowListener(closeListener);
            super.setVisible(true);
        }
    }

    private JFileChooser createChooser() {
        JFileChooser chooser = new JFileChooser(new File(Objects.toString(dialog.getDirectory(), "")).getAbsoluteFile());
        chooser.setDialogType(dialog.getMode() == FileDialog.SAVE ? JFileChooser.SAVE_DIALOG : JFileChooser.OPEN_DIALOG);
        chooser.setMultiSelectionEnabled(dialog.isMultipleMode());
        if (dialog.getFilenameFilter() != null) {
            chooser.setFileFilter(new NameFilter(dialog.getFilenameFilter()));
        }
        if (dialog.getFile() != null) {
            chooser.setSelectedFile(new File(dialog.getFile()));
        }
        chooser.addActionListener(event -> {
            if (!JFileChooser.APPROVE_SELECTION.equals(event.getActionCommand())) {
                finish();
            } else if (chooser.isMultiSelectionEnabled()) {
                finish(chooser.getSelectedFiles());
            } else {
                finish(chooser.getSelectedFile());
            }
        });
        return chooser;
    }

    /** Closes the dialog with the chosen files; with none if it was cancelled. */
    private void finish(File... files) {
        RESULTS.setFiles(dialog, files);
        if (files.length == 0) {
            RESULTS.setDirectory(dialog, null);
            RESULTS.setFile(dialog, null);
        } else {
            // Programs join directory and name without a separator.
            RESULTS.setDirectory(dialog, files[0].getAbsoluteFile().getParent() + File.separator);
            RESULTS.setFile(dialog, files[0].getName());
        }
        dialog.setVisible(false);
    }

    @Override
    public void setFile(String file) { }

    @Override
    public void setDirectory(String directory) { }

    @Override
    public void setFilenameFilter(FilenameFilter filter) { }

    private static final class NameFilter extends FileFilter {
        private final FilenameFilter filter;

        NameFilter(FilenameFilter filter) {
            this.filter = filter;
        }

        @Override
        public boolean accept(File file) {
            return file.isDirectory() || filter.accept(file.getParentFile(), file.getName());
        }

        @Override
        public String getDescription() {
            return "Supported Files";
        }
    }
}
