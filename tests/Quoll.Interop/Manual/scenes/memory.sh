# shellcheck shell=bash
scene_memory() {
  standalone
  eventually curl http://127.0.0.1:7000/metrics
  run tree_size | shows tree_size_limit_bytes
}
