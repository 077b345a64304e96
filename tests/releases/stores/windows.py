"""Jobs with windows and dialogs, as releases since 0.7.0 store them, both finished and pending."""

from tests.releases.stores.calls import ask

_FRAME = """class A {
    public static void main(String[] args) {
        var frame = new javax.swing.JFrame("Fenster ä");
        frame.setSize(120, 80);
        frame.setVisible(true);
    }
}
"""
_DIALOG = """class A {
    public static void main(String[] args) {
        System.out.println(javax.swing.JOptionPane.showInputDialog("Name?") + Math.random());
    }
}
"""
REQUESTS = {
    "window": {"source": _FRAME, "display": "windows"},
    "dialog": {"source": _DIALOG, "display": "console", "stdin": "Ä\n", "seed": 7},
}


def submit_windows(cluster, state):
    """Submit each request with a label such as `pending window`. The comment prevents cached results."""
    for name, request in REQUESTS.items():
        source = f"{request['source']}// {state}"
        ask(cluster, "POST", "/v1/jobs", body=request | {"source": source, "label": f"{state} {name}"})


def describe_display(job):
    """Return what a job has shown, without the pixels, which depend on the host."""
    (run,) = job["result"]["runs"]
    windows = [(window["title"], window["width"], window["height"]) for window in run.get("windows", ())]
    return {"verdict": run["verdict"], "stdout": run["stdout"], "windows": windows}
