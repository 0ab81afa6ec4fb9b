# shellcheck shell=bash
scene_README() {
  install_files
  trial
  end
}
