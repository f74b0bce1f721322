<?php
// A page that prints how often its session has requested it.

if (!session_start()) {
    http_response_code(500);
    exit;
}
$count = $_SESSION['count'] = ($_SESSION['count'] ?? 0) + 1;
if (isset($_GET['logout'])) {
    session_destroy();
} else {
    session_write_close();
}
echo $count;
