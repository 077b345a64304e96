package javacluster.windows;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Reads the worker's commands until their stream ends. */
final class CommandReader implements Runnable {
    private static final int CREDIT = 'c';
    private static final int REFRESH = 'r';
    private static final int PICTURE = 'p';
    private static final int EVENT = 'e';

    private final DataInputStream commands;
    private final FramePacer pacer;
    private final FrameSender sender;
    private final InputQueue inputs;

    CommandReader(InputStream commands, FramePacer pacer, FrameSender sender, InputQueue inputs) {
        this.commands = new DataInputStream(new BufferedInputStream(commands));
        this.pacer = pacer;
        this.sender = sender;
        this.inputs = inputs;
    }

    @Override
    public void run() {
        try {
            for (int command = commands.read(); command >= 0; command = commands.read()) {
                switch (command) {
                    case CREDIT -> pacer.grantFrame();
                    case REFRESH -> pacer.requestFullFrame();
                    case PICTURE -> sender.sendAtTimeLimit();
                    case EVENT -> inputs.add(Input.read(commands));
                    default -> throw new IOException("Unknown command for the screen: " + command);
                }
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
